import { findUpgradeHold } from '../../src/api/cluster/upgrade-hold.ts';
import { clusters, members } from '../../src/api/generated/resources.ts';
import { listObjects } from '../api/objects.ts';

export function UpgradeBanner() {
  const hold = findUpgradeHold(listObjects(clusters).items[0], listObjects(members).items);
  if (hold === undefined) return null;
  return (
    <div class="notice banner" role="note" aria-label="Upgrade">
      <details>
        <summary>Upgrade: {hold.message}</summary>
        <ul>
          {hold.waiting.map((summary) => (
            <li key={summary}>
              waiting for level {hold.level}: {summary}
            </li>
          ))}
          <li>{hold.advice}</li>
        </ul>
      </details>
    </div>
  );
}
