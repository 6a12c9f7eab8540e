// The cluster map: a summary, the zones with their machines and pods, and the pods that have just moved.

import type { VNode } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import { priceText, sumOf } from '../../amounts.ts';
import type { InstantAnswer } from '../../disks.ts';
import { DISK_INTERVAL_MS, MACHINE_DISKS_PATH, machineDisks } from '../../disks.ts';
import { capacityText } from '../../machines.ts';
import { densityOf, type MapPod } from '../../map/cluster-map.ts';
import { nextMapState, type MapState } from '../../map/map-state.ts';
import { moveTexts } from '../../map/pod-moves.ts';
import { idOf, type Peer } from '../../objects.ts';
import { aboutLink } from '../../route.ts';
import { SKEIN_API, type Cluster } from '../cluster.ts';
import { FindingList } from '../finding.tsx';
import { usePolled, usePolledItems } from '../live.ts';
import { HealthMark } from '../marks.tsx';
import { Ago, Heading } from '../parts.tsx';
import { Flights } from './flights.tsx';
import { ZoneCard, type Drawing } from './zone-card.tsx';

const ALL_ZONES = { isOfAllZones: true };
const NAME_INTERVAL_MS = 600_000;
/** The number of `hue-` classes in pods.css. */
const HUES = 8;
const LEGEND_LIMIT = 24;
const MOVES_LIMIT = 8;

function useMapState(cluster: Cluster): MapState {
  const peers = usePolledItems<Peer>(`${SKEIN_API}/peers`, ALL_ZONES).items;
  const last = useRef<MapState | undefined>(undefined);
  const here = cluster.here.value;
  const zones = cluster.zones.value;
  const machines = cluster.machines.value;
  const workloads = cluster.workloads.value;
  return useMemo(() => {
    const sources = { here, zones, machines, peers };
    return (last.current = nextMapState(last.current, sources, workloads, Date.now()));
  }, [here, zones, machines, peers, workloads, cluster.nowMs.value]);
}

/** The zone's name, unless it is the default: notifications name the cluster in the same way. */
function useTitle(cluster: Cluster): string {
  const path = `${SKEIN_API}/peerstatuses/self`;
  const own = usePolled<{ status: { cluster?: string } }>(path, NAME_INTERVAL_MS).value.value;
  const [here = 'default', zones] = [cluster.here.value, cluster.zones.value];
  if (zones.length > 0) return `Federation of ${zones.length} zones`;
  const name = here === 'default' ? own?.status.cluster : here;
  return name === undefined ? 'Cluster map' : `Cluster ${name}`;
}

function Totals({ zones, pods }: MapState): VNode {
  const machines = zones.flatMap((zone) => (zone.hasDetails ? zone.machines : []));
  const up = machines.filter(({ isDown }) => !isDown);
  const wanted = pods.filter(({ state }) => state !== 'lost' && state !== 'stopping');
  const price = sumOf(up.map((one) => one.price));
  const share = (part: number, all: number): string => (all === 0 ? '' : `${part} of ${all}`);
  const known = zones.filter(({ status }) => status !== undefined);
  const totals = [
    ['Zones up', share(known.filter(({ isDown }) => !isDown).length, known.length)],
    ['Machines up', share(up.length, machines.length)],
    ['Pods ready', share(wanted.filter(({ state }) => state === 'ready').length, wanted.length)],
    ['Capacity', capacityText(up)],
    ['Price', price === undefined ? '' : priceText(price)],
  ];
  return (
    <dl class="totals">
      {totals
        .filter(([, value]) => value !== '')
        .map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}

interface LegendProps {
  readonly pods: readonly MapPod[];
  readonly drawing: Drawing;
  readonly onChoose: (id: string | undefined) => void;
}

/** The largest workloads. A button highlights the pods of one. */
function Legend({ pods, drawing, onChoose }: LegendProps): VNode {
  const present = pods.filter(({ state }) => state !== 'lost');
  const groups = [...Map.groupBy(present, ({ workload }) => idOf(workload))]
    .sort(([, a], [, b]) => b.length - a.length)
    .slice(0, LEGEND_LIMIT);
  const labelOf = ({ namespace, name }: MapPod['workload']): string =>
    present.some(({ workload }) => workload.name === name && workload.namespace !== namespace)
      ? `${namespace}/${name}`
      : name;
  return (
    <div class="legend" role="group" aria-label="Highlight a workload">
      {groups.map(([id, own]) => (
        <button
          key={id}
          type="button"
          class={drawing.hueOf(own[0]!)}
          title={id}
          aria-pressed={drawing.chosen === id}
          onClick={() => onChoose(drawing.chosen === id ? undefined : id)}
        >
          {labelOf(own[0]!.workload)} <span class="soft">{own.length}</span>
        </button>
      ))}
    </div>
  );
}

function Moves({ state, nowMs }: { state: MapState; nowMs: number }): VNode {
  const texts = moveTexts(state.history.moves).slice(0, MOVES_LIMIT);
  return (
    <section class="moves" aria-label="Moves" aria-live="polite">
      {texts.length > 0 && <h2>Just moved</h2>}
      <ol class="changes">
        {texts.map(([{ to, atMs }, text]) => (
          <li key={`${idOf(to.workload)} ${text}`}>
            <Ago time={new Date(atMs).toISOString()} nowMs={nowMs} />
            <span>
              <a href={aboutLink(to.workload)}>{to.workload.name}</a>: {text}
            </span>
          </li>
        ))}
      </ol>
    </section>
  );
}

function ClusterMap({ cluster }: { cluster: Cluster }): VNode {
  const state = useMapState(cluster);
  const title = useTitle(cluster);
  const disks = usePolled<InstantAnswer>(MACHINE_DISKS_PATH, DISK_INTERVAL_MS, ALL_ZONES);
  const [chosen, setChosen] = useState<string | undefined>(undefined);
  // A workload keeps its colour while the map is open.
  const hues = useRef(new Map<string, number>()).current;
  for (const { id, isOver } of cluster.workloads.value) {
    if (!isOver && !hues.has(id)) hues.set(id, hues.size % HUES);
  }
  const { zones, pods, history } = state;
  const nowMs = cluster.nowMs.value;
  const drawing: Drawing = {
    density: densityOf(zones.flatMap(({ machines }) => machines).length, pods.length),
    diskOf: machineDisks(disks.value.value),
    hueOf: ({ workload }) => `hue-${hues.get(idOf(workload)) ?? 0}`,
    chosen,
    arrived: new Set(history.moves.map(({ to }) => to.uid)),
    nowMs,
  };
  const { health, sentence } = cluster.overview.value.verdict;
  const findings = cluster.findings.value.filter(
    ({ subject: { kind } }) => kind === 'Zone' || kind === 'Node',
  );
  return (
    <>
      <section class="map-title">
        <div>
          <Heading>{title}</Heading>
          <a class="marked" href="#/">
            <HealthMark of={health} isSaid /> {sentence}
          </a>
        </div>
        <Totals {...state} />
      </section>
      <section class={`map ${drawing.density}`} aria-label="Map">
        <div class={`zones ${zones.length === 1 ? 'single' : ''}`}>
          {zones.map((zone) => (
            <ZoneCard key={zone.name} zone={zone} drawing={drawing} />
          ))}
        </div>
        {zones.length === 0 && (
          <p class="empty">No pods run here, and you may not list machines.</p>
        )}
        <Legend pods={pods} drawing={drawing} onChoose={setChosen} />
        <Flights moves={history.moves} hueOf={drawing.hueOf} />
      </section>
      <Moves state={state} nowMs={nowMs} />
      {findings.length > 0 && (
        <section aria-labelledby="findings">
          <h2 id="findings">Findings about zones and machines</h2>
          <FindingList findings={findings} nowMs={nowMs} />
        </section>
      )}
    </>
  );
}

export const MapPage = ({ cluster }: { cluster: Cluster }): VNode =>
  cluster.isKnown.value ? (
    <ClusterMap cluster={cluster} />
  ) : (
    <section aria-busy="true">
      <Heading>Loading…</Heading>
    </section>
  );
