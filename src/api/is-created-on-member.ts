/** An object that each member creates locally, such as a pool. */
export interface PerMemberObject {
  readonly status?:
    | {
        readonly members?:
          readonly { name: string; state?: string | undefined; message?: string | undefined }[] | undefined;
      }
    | undefined;
}

export function isCreatedOnMember(object: PerMemberObject | undefined, memberName: string): boolean {
  const part = object?.status?.members?.find(({ name }) => name === memberName);
  return part?.state === 'Created';
}
