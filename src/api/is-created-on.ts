/** An object that each member creates locally, such as a pool. */
export interface HasParts {
  readonly status?:
    | {
        readonly members?:
          readonly { name: string; state?: string | undefined; message?: string | undefined }[] | undefined;
      }
    | undefined;
}

export function isCreatedOn(object: HasParts | undefined, memberName: string): boolean {
  const part = object?.status?.members?.find(({ name }) => name === memberName);
  return part?.state === 'Created';
}
