// `member start|stop NAME…` in the hidden commands of a page: what a service manager does on a real host.
import { startMember, stopMember } from '../../../scripts/lab/member-process.ts';
import { describeMember, type LabSpec } from '../../../scripts/lab/spec.ts';
import { waitUntilServing } from '../../../scripts/lab/wait-until-serving.ts';

const [lab = '', verb, ...names] = process.argv.slice(2);
const spec = JSON.parse(lab) as LabSpec; // try-page.ts has written it
const members = names.map((name) => describeMember(spec, Number(name.slice(1))));
if (verb === 'stop') for (const member of members) await stopMember(member);
else if (verb === 'start') {
  for (const member of members) await startMember(member);
  for (const member of members) await waitUntilServing(member);
} else throw new Error('say "member start NAME…" or "member stop NAME…"');
