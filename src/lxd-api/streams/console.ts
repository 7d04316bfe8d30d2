import type { Call } from '../call.ts';
import { pathOf } from '../collection.ts';
import { notSupported, type Reply } from '../reply.ts';
import { Channels } from './channels.ts';
import { getRunningInstance, subresourcePath } from './subresource.ts';

export async function attachConsole(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const type = body.text('type') ?? 'console';
  const [columns = 0, rows = 0] = [body.integer('width'), body.integer('height')];
  body.finish();
  if (type !== 'console') throw notSupported(`The console type "${type.slice(0, 40)}"`);
  const { metadata } = await getRunningInstance(call);
  const channels = new Channels(true);
  channels.pass((program) => program.resize({ columns, rows }));
  return call.startOperation({
    description: 'Showing console',
    resources: { instances: [pathOf(['instances', metadata.name], call.namespace)] },
    metadata: { fds: channels.secrets },
    connect: channels.connect,
    async run(own) {
      await channels.run(own, subresourcePath(metadata, 'console', { stdin: 'true', tty: 'true' }));
    },
  });
}
