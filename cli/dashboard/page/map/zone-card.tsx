// One zone on the map: its quorum and price, and its machines with their pods.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { percentText, priceText, sumOf } from '../../amounts.ts';
import type { DiskOf } from '../../disks.ts';
import { plural } from '../../health.ts';
import { capacityText } from '../../machines.ts';
import type { Density, MapMachine, MapPod, MapZone } from '../../map/cluster-map.ts';
import { placeOf } from '../../map/cluster-map.ts';
import { idOf } from '../../objects.ts';
import { aboutLink } from '../../route.ts';
import { machineLink, Meter } from '../machines.tsx';
import { HealthMark } from '../marks.tsx';
import { Ago } from '../parts.tsx';

/** Further cells are drawn on request. Voters and machines with a problem are always drawn. */
const CELLS_LIMIT = 1_000;
const WAITING_LIMIT = 40;

export interface Drawing {
  readonly density: Density;
  readonly diskOf: DiskOf;
  /** The class with the colour of the pod's workload. */
  readonly hueOf: (pod: MapPod) => string;
  /** The id of the highlighted workload. */
  readonly chosen: string | undefined;
  /** The uids of the pods that have just replaced another. */
  readonly arrived: ReadonlySet<string>;
  readonly nowMs: number;
}

const isDimmed = (pods: readonly MapPod[], { chosen }: Drawing): boolean =>
  chosen !== undefined && !pods.some(({ workload }) => idOf(workload) === chosen);

function Pods({ pods, drawing }: { pods: readonly MapPod[]; drawing: Drawing }): VNode[] {
  return pods.map((pod) => {
    const { uid, name, state, workload } = pod;
    const marks = [drawing.arrived.has(uid) && 'arrived', isDimmed([pod], drawing) && 'dimmed'];
    const style = [`map-pod is-${state}`, drawing.hueOf(pod), ...marks].filter(Boolean).join(' ');
    const shared = { class: style, 'data-pod': uid, title: `${name}: ${state}` };
    return drawing.density === 'labels' ? (
      <a key={uid} {...shared} href={aboutLink(workload)} aria-label={`${workload.name}, ${state}`}>
        {workload.name}
      </a>
    ) : (
      <span key={uid} {...shared} />
    );
  });
}

interface MachineProps {
  readonly machine: MapMachine;
  /** Only the machines of this zone have a page. */
  readonly isLinked: boolean;
  readonly drawing: Drawing;
}

function Tile({ machine, isLinked, drawing }: MachineProps): VNode {
  const { name, zone, health, word, role, price, isDown, shownPods, otherPods } = machine;
  const facts = [
    word === 'ready' ? '' : word,
    capacityText([machine]),
    price === undefined ? '' : priceText(price),
    machine.topologyZone ?? '',
  ];
  const ready = shownPods.filter(({ state }) => state === 'ready').length;
  const summary = {
    role: 'img',
    'aria-label': `${ready} of ${plural(shownPods.length, 'pod')} ready`,
  } as const;
  return (
    <li
      class={`map-machine ${isDown ? 'down' : ''} ${machine.isCordoned ? 'cordoned' : ''}`}
      data-place={placeOf({ zone, machine: name })}
    >
      <div class="head">
        {word !== '' && <HealthMark of={health} />}
        <h3>{isLinked ? <a href={machineLink(name)}>{name}</a> : name}</h3>
        {role !== undefined && <span class={`role ${role}`}>{role}</span>}
      </div>
      <p class="separated">{facts.map((fact) => fact !== '' && <span key={fact}>{fact}</span>)}</p>
      <div class="map-pods" {...(drawing.density === 'dots' && summary)}>
        <Pods pods={shownPods} drawing={drawing} />
        {otherPods > 0 && <span class="others">+{otherPods} in other namespaces</span>}
      </div>
      {!isDown && machine.cpu !== undefined && (
        <dl>
          <Meter name="CPU" part={machine.cpu} />
          <Meter name="Memory" part={machine.memory} />
          <Meter name="Disk" part={drawing.diskOf(zone, name)} />
        </dl>
      )}
    </li>
  );
}

/** A machine among hundreds: its number of pods, filled to its CPU usage. */
function Cell({ machine, isLinked, drawing }: MachineProps): VNode {
  const { name, zone, health, word, role, cpu, shownPods, otherPods } = machine;
  const pods = shownPods.length + otherPods;
  const label = [
    name,
    word,
    role,
    plural(pods, 'pod'),
    cpu !== undefined && `CPU ${percentText(cpu)}`,
  ]
    .filter(Boolean)
    .join(', ');
  const isTroubled = health === 'fault' || health === 'attention';
  const style = [
    health,
    role,
    machine.isCordoned && 'cordoned',
    isDimmed(shownPods, drawing) && 'dimmed',
  ];
  return (
    <li data-place={placeOf({ zone, machine: name })}>
      <a
        class={`cell ${style.filter(Boolean).join(' ')}`}
        style={{ '--load': percentText(cpu ?? 0) }}
        title={label}
        aria-label={label}
        {...(isLinked ? { href: machineLink(name) } : { role: 'img' })}
      >
        {isTroubled ? <HealthMark of={health} isSaid /> : pods || ''}
      </a>
    </li>
  );
}

function Header({ zone, nowMs }: { zone: MapZone; nowMs: number }): VNode {
  const { name, status, quorum, machines, isHere, isDown, hasDetails } = zone;
  const price = sumOf(machines.map((one) => one.price)) ?? status?.spending;
  const cheapest = status?.price === undefined ? '' : `from ${priceText(Number(status.price))}`;
  const facts = [
    status !== undefined && isHere && 'this zone',
    status?.roundTripMs !== undefined && !isHere && `${status.roundTripMs} ms away`,
    status?.votes === true && 'voting zone',
    !hasDetails && status?.peers !== undefined && `${status.peers} machines up`,
    status !== undefined && status.homeOf.length > 0 && `home zone of ${status.homeOf.join(', ')}`,
  ].filter((fact) => fact !== false);
  return (
    <div class="zone-head">
      <div class="head">
        {status !== undefined && <HealthMark of={status.health} />}
        <h2>{status === undefined && isHere ? 'Machines' : name}</h2>
        {status !== undefined && status.word !== 'ready' && <span class="word">{status.word}</span>}
        {status !== undefined && !isDown && (
          <span class="price">{price === undefined ? cheapest : priceText(price)}</span>
        )}
      </div>
      <p class="separated">
        {facts.map((fact) => (
          <span key={fact}>{fact}</span>
        ))}
      </p>
      {status?.since !== undefined && (
        <p>
          Last seen <Ago time={status.since} nowMs={nowMs} />
        </p>
      )}
      {quorum !== undefined && <p class={`quorum ${quorum.health}`}>{quorum.text}</p>}
    </div>
  );
}

export function ZoneCard({ zone, drawing }: { zone: MapZone; drawing: Drawing }): VNode {
  const [isWhole, setWhole] = useState(false);
  const { name, machines, waiting, isHere, isDown, hasDetails } = zone;
  const Machine = drawing.density === 'cells' ? Cell : Tile;
  const shown = machines.filter(
    ({ role, health }, at) =>
      isWhole ||
      at < CELLS_LIMIT ||
      role !== undefined ||
      health === 'fault' ||
      health === 'attention',
  );
  return (
    <div
      class={`zone ${isDown ? 'down' : ''}`}
      role="group"
      aria-label={`Zone ${name}`}
      data-zone={name}
    >
      <Header zone={zone} nowMs={drawing.nowMs} />
      <ul class="map-machines">
        {shown.map((machine) => (
          <Machine
            key={machine.name}
            machine={machine}
            isLinked={isHere && hasDetails}
            drawing={drawing}
          />
        ))}
      </ul>
      {shown.length < machines.length && (
        <button type="button" onClick={() => setWhole(true)}>
          Show all {machines.length}
        </button>
      )}
      {drawing.density === 'cells' && (
        <p class="hint">
          Each square is a machine with its number of pods, filled to its CPU usage. Voters have a
          ring, and the leader a double ring.
        </p>
      )}
      {waiting.length > 0 && (
        <div class="map-pods waiting">
          <span class="others">
            {plural(waiting.length, 'pod waits', 'pods wait')} for a machine
          </span>
          <Pods pods={waiting.slice(0, WAITING_LIMIT)} drawing={drawing} />
        </div>
      )}
      {!isHere && !isDown && !hasDetails && (
        <p class="hint">
          Only machines with pods of spread namespaces are shown. To see all, run{' '}
          <code>skein zones allow</code> in {name}.
        </p>
      )}
    </div>
  );
}
