// A tile for each machine: its state and its resource usage.

import type { VNode } from 'preact';
import type { Machine } from '../machines.ts';
import { percentText } from '../amounts.ts';
import { aboutLink } from '../route.ts';
import type { Cluster } from './cluster.ts';
import { HealthMark } from './marks.tsx';

/** The page Machines has the others. */
const TILES_LIMIT = 24;

/** A term and a bar, for a `dl`. Nothing is shown while the fraction is unknown. */
export function Meter({
  name,
  part,
  text,
}: {
  name: string;
  part: number | undefined;
  text?: string;
}): VNode | null {
  return part === undefined ? null : (
    <div class="meter">
      <dt>{name}</dt>
      <dd>
        <Bar part={part} />
        <span class="amount">{text ?? percentText(part)}</span>
      </dd>
    </div>
  );
}

export const Bar = ({ part }: { part: number }): VNode => (
  <span class="track" aria-hidden="true">
    <span class={part > 0.9 ? 'full' : ''} style={{ width: percentText(Math.min(1, part)) }} />
  </span>
);

export const machineLink = (name: string): string =>
  aboutLink({ kind: 'Node', namespace: '', name });

function Tile({ machine }: { machine: Machine }): VNode {
  const { name, health, word, cpu, memory, pods, podsLimit } = machine;
  return (
    <li class={`machine ${health}`}>
      <h3>
        <a href={machineLink(name)}>{name}</a>
      </h3>
      <p class="state">
        <HealthMark of={health} isSaid /> {word}
      </p>
      <dl>
        <Meter name="CPU" part={cpu} />
        <Meter name="Memory" part={memory} />
        {podsLimit !== undefined && (
          <Meter name="Pods" part={pods / podsLimit} text={`${pods} of ${podsLimit}`} />
        )}
      </dl>
    </li>
  );
}

export function Machines({ cluster }: { cluster: Cluster }): VNode | null {
  const machines = cluster.machines.value;
  if (machines.length === 0) return null;
  const shown = machines.slice(0, TILES_LIMIT);
  return (
    <section aria-labelledby="machines">
      <div class="section-title">
        <h2 id="machines">Machines{cluster.zones.value.length > 0 && ' of this zone'}</h2>
        <a href="#/map">Show on the map</a>
      </div>
      <ul class="machines">
        {shown.map((machine) => (
          <Tile key={machine.name} machine={machine} />
        ))}
      </ul>
      {shown.length < machines.length && (
        <p class="more">
          <a href="#/machines">All {machines.length} machines</a>
        </p>
      )}
    </section>
  );
}
