import { HostError } from '../../../exec/host-error.ts';
import { refuseHostBoundDevices } from '../../backend/memory-ties.ts';
import type { LiveMigrationTarget } from '../../driver.ts';
import { killVm } from '../launch-machine.ts';
import type { MachineState } from '../machine-state.ts';
import type { MachineTools } from '../machine-tools.ts';
import { abortSending } from './mirror.ts';
import { sendMachine } from './send-machine.ts';

/** What this process knows of a VM's last live move away from this host. See `VmMemoryOperations`. */
export class OutgoingMigration {
  readonly #tools: MachineTools;
  #sending = new AbortController();
  /** The deadline for the handover of a VM that a move has paused. */
  #dueMs = Infinity;
  #sent: { readonly run: string | undefined; isWhole: boolean; isEnded: boolean } | undefined;

  constructor(tools: MachineTools) {
    this.#tools = tools;
  }

  async *send(
    findRun: () => Promise<Required<MachineState>>,
    target: LiveMigrationTarget,
    signal: AbortSignal,
  ): AsyncGenerator<Buffer> {
    // Resuming the VM aborts this signal, so that a cancelled move cannot pause the VM later.
    const { signal: resumed } = (this.#sending = new AbortController());
    const run = await findRun();
    const { devices } = run.start.spec;
    // Within the cluster, the target attaches the same shared volumes. It rejects the VM if the source's list of them
    // differs from its own.
    const isLinked = target.run !== undefined;
    refuseHostBoundDevices(
      { devices: devices.filter(({ type }) => isLinked || type !== 'drive') },
      'moving it live',
    );
    this.#sent = { run: target.run, isWhole: false, isEnded: false };
    const sent = this.#sent;
    yield* sendMachine(
      this.#tools,
      run,
      { ...target, onPaused: (dueMs) => (this.#dueMs = Math.min(this.#dueMs, dueMs)) },
      AbortSignal.any([signal, resumed]),
    );
    sent.isWhole = true;
  }

  isLeaving(): boolean {
    return this.#sent !== undefined && !this.isOverdue();
  }

  isComplete(): boolean {
    return this.#sent?.isWhole === true;
  }

  isOverdue(): boolean {
    return this.#tools.clock.monotonicMs() > this.#dueMs;
  }

  /** The caller must prevent the VM from being resumed meanwhile. */
  async endSent(run: string, signal: AbortSignal): Promise<void> {
    const sent = this.#sent;
    if (sent?.run !== run || !sent.isWhole || sent.isEnded || this.isOverdue()) return;
    await killVm(this.#tools, signal);
    sent.isEnded = true;
  }

  hasEnded(run: string): boolean {
    return this.#sent?.run === run && this.#sent.isEnded;
  }

  /** Call this before the guest runs, however briefly, because the state that was sent is then outdated. */
  forget(): void {
    this.#sent = undefined;
  }

  async cancel(): Promise<void> {
    this.#sending.abort(new HostError('Busy', 'the VM was resumed on this member'));
    await abortSending(this.#tools);
    this.#dueMs = Infinity;
  }
}
