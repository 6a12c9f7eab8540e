// A tile for each zone of the federation: its state, its peers, and the pods that it runs.

import type { VNode } from 'preact';
import { plural } from '../health.ts';
import { zoneOf, type ShownZone } from '../zones.ts';
import type { Cluster } from './cluster.ts';
import { HealthMark } from './marks.tsx';
import { Ago } from './parts.tsx';

function Tile({ zone, cluster }: { zone: ShownZone; cluster: Cluster }): VNode {
  const { name, isHere, health, word, since, peers, homeOf } = zone;
  const pods = cluster.workloads.value
    .flatMap((workload) => workload.pods)
    .filter(({ pod, state }) => zoneOf(pod) === name && state.word === 'ready');
  return (
    <li class={`machine ${health}`}>
      <h3>
        {name} {isHere && <span class="soft">(this zone)</span>}
      </h3>
      <p class="state">
        <HealthMark of={health} isSaid /> {word}
        {since !== undefined && (
          <>
            , last seen <Ago time={since} nowMs={cluster.nowMs.value} />
          </>
        )}
      </p>
      {peers !== undefined && (
        <p class="soft">
          {peers} peers, {plural(pods.length, 'ready pod')}
          {isHere ? '' : ' in spread namespaces'}
        </p>
      )}
      {homeOf.length > 0 && <p class="soft">Home zone of {homeOf.join(', ')}</p>}
    </li>
  );
}

export function Zones({ cluster }: { cluster: Cluster }): VNode | null {
  const zones = cluster.zones.value;
  if (zones.length === 0) return null;
  return (
    <section aria-labelledby="zones">
      <h2 id="zones">Zones</h2>
      <ul class="machines">
        {zones.map((zone) => (
          <Tile key={zone.name} zone={zone} cluster={cluster} />
        ))}
      </ul>
    </section>
  );
}
