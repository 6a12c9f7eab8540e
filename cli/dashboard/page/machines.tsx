// A tile for each machine: its state and its resource usage.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Machine } from '../machines.ts';
import { objectLink } from '../route.ts';
import type { Cluster } from './cluster.ts';
import { HealthMark } from './marks.tsx';

/** Further tiles are shown on request. */
const TILES_LIMIT = 24;

const percent = (part: number): string => `${Math.round(part * 100)}%`;

function Meter({ name, part, text }: { name: string; part: number; text: string }): VNode {
  const isFull = part > 0.9;
  return (
    <div class="meter">
      <dt>{name}</dt>
      <dd>
        <span class="track" aria-hidden="true">
          <span class={isFull ? 'full' : ''} style={{ width: percent(Math.min(1, part)) }} />
        </span>
        <span class="amount">{text}</span>
      </dd>
    </div>
  );
}

function Tile({ machine }: { machine: Machine }): VNode {
  const { name, health, word, cpu, memory, pods, podsLimit } = machine;
  return (
    <li class={`machine ${health}`}>
      <h3>
        <a href={objectLink('Node', '', name)}>{name}</a>
      </h3>
      <p class="state">
        <HealthMark of={health} isSaid /> {word}
      </p>
      <dl>
        {cpu !== undefined && <Meter name="CPU" part={cpu} text={percent(cpu)} />}
        {memory !== undefined && <Meter name="Memory" part={memory} text={percent(memory)} />}
        {podsLimit !== undefined && (
          <Meter name="Pods" part={pods / podsLimit} text={`${pods} of ${podsLimit}`} />
        )}
      </dl>
    </li>
  );
}

export function Machines({ cluster }: { cluster: Cluster }): VNode | null {
  const [isWhole, setWhole] = useState(false);
  const machines = cluster.machines.value;
  if (machines.length === 0) return null;
  const shown = isWhole ? machines : machines.slice(0, TILES_LIMIT);
  return (
    <section aria-labelledby="machines">
      <h2 id="machines">Machines{cluster.zones.value.length > 0 && ' of this zone'}</h2>
      <ul class="machines">
        {shown.map((machine) => (
          <Tile key={machine.name} machine={machine} />
        ))}
      </ul>
      {shown.length < machines.length && (
        <button type="button" onClick={() => setWhole(true)}>
          Show all {machines.length}
        </button>
      )}
    </section>
  );
}
