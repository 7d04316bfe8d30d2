/** When the CPUs of a machine ran, by the wall clock, from its qemu.log. The last run may have no end. */
export function parseMachineRuns(
  log: string,
): readonly { readonly fromMs: number; readonly untilMs: number | undefined }[] {
  const changes = [...log.matchAll(/@([\d.]+):vm_state_notify running ([01])/g)].map(
    ([, seconds, running]) => ({ atMs: Number(seconds) * 1_000, isOn: running === '1' }),
  );
  return changes.flatMap(({ atMs, isOn }, index) =>
    isOn ? [{ fromMs: atMs, untilMs: changes[index + 1]?.atMs }] : [],
  );
}
