// The table of machines, and the details of one machine: its facts, its maintenance and its pods.

import type { ComponentChildren, VNode } from 'preact';
import type { Subject } from '../../../../actors/objects/health/finding.ts';
import { numberText, percentText, priceText, sizeText } from '../../amounts.ts';
import type { DiskOf, InstantAnswer } from '../../disks.ts';
import { DISK_INTERVAL_MS, MACHINE_DISKS_PATH, machineDisks } from '../../disks.ts';
import { capacityText, type Machine } from '../../machines.ts';
import { hasEnded, restartsOf } from '../../pod-state.ts';
import { aboutLink, logsLink } from '../../route.ts';
import { ObjectLink } from '../object-link.tsx';
import { isInZone } from '../../zones.ts';
import type { Cluster } from '../cluster.ts';
import { usePolled } from '../live.ts';
import { Bar, Meter } from '../machines.tsx';
import { Ago } from '../parts.tsx';
import { activityOf, type MaintenanceObject } from '../../drain.ts';
import { Maintenance, useMaintenances, WorkInProgress } from './drain.tsx';
import { LossForecast } from './forecast.tsx';
import { EVERYTHING, Name, State, Table, type Column, type ListProps } from './table.tsx';
import { healthRank, byHealth } from '../../health.ts';
import { lazy } from '../application/lazy.ts';
import { queryPath, valuesBy } from '../../../client/instant-query.ts';
import { coresText } from '../../usage.ts';
import { binaryBytesText } from '../../../output/amounts.ts';

const useDisks = (): DiskOf =>
  machineDisks(usePolled<InstantAnswer>(MACHINE_DISKS_PATH, DISK_INTERVAL_MS).value.value);

const Charts = lazy(async () => (await import('../application/charts.tsx')).Charts);

/** By `NAMESPACE/POD`, for the pods of one machine. */
function usePodUsage(
  node: string,
  zone: string | undefined,
  inner: (selector: string) => string,
): ReadonlyMap<string, number> {
  const path = queryPath(
    `sum by (namespace, pod) (${inner(`{node="${node}",zone=~"${zone ?? ''}|"}`)})`,
  );
  return valuesBy(usePolled<InstantAnswer>(path, DISK_INTERVAL_MS).value.value, 'namespace', 'pod');
}

const subjectFor = ({ name }: Machine): Subject => ({ kind: 'Node', namespace: '', name });

function machineState(
  { name, health, word }: Machine,
  maintenances: readonly MaintenanceObject[],
): VNode {
  const activity = activityOf(maintenances, name);
  return <State of={activity === undefined ? health : 'busy'}>{activity ?? word}</State>;
}

const usage = (part: number | undefined): ComponentChildren =>
  part !== undefined && (
    <div class="gauge">
      {percentText(part)}
      <Bar part={part} />
    </div>
  );

export function MachineTable({ cluster, selection }: ListProps): VNode {
  const diskOf = useDisks();
  const maintenances = useMaintenances();
  const all = cluster.machines.value;
  const here = cluster.here.value;
  const price: Column<Machine> = [
    'Price',
    (one) => one.price !== undefined && priceText(one.price),
  ];
  return (
    <>
      <WorkInProgress />
      <Table
        title={cluster.zones.value.length > 0 ? `Machines of zone ${here}` : 'All machines'}
        rows={all.filter((one) =>
          selection.includes([subjectFor(one)], one.word, one.role ?? '', one.topologyZone ?? ''),
        )}
        keyOf={({ name }) => name}
        state={cluster.isKnown.value ? 'live' : 'asking'}
        selection={selection}
        empty="You may not list machines."
        columns={[
          [
            'Name',
            (one) => <Name subject={subjectFor(one)} note={one.address} />,
            ({ name }) => name,
          ],
          ['State', (one) => machineState(one, maintenances), ({ health }) => healthRank(health)],
          ['Raft role', ({ role }) => role, 'text'],
          [
            'Capacity',
            (one) => <span class="unbroken">{capacityText([one])}</span>,
            ({ cores }) => cores,
          ],
          ['CPU', ({ cpu }) => usage(cpu), ({ cpu }) => cpu],
          ['Memory', ({ memory }) => usage(memory), ({ memory }) => memory],
          [
            'Disk',
            ({ name, isDown }) => !isDown && usage(diskOf(here, name)),
            ({ name }) => diskOf(here, name),
          ],
          ['Pods', ({ pods }) => pods, 'text'],
          ...(all.some((one) => one.price !== undefined) ? [price] : []),
        ]}
      />
    </>
  );
}

function Facts({
  machine,
  disk,
  state,
}: {
  machine: Machine;
  disk: number | undefined;
  state: VNode;
}): VNode {
  const { role, price, pods, podsLimit, cores, memoryBytes, requested } = machine;
  const facts: readonly (readonly [string, ComponentChildren])[] = [
    ['State', state],
    ['Raft role', role],
    ['Capacity', capacityText([machine])],
    ['Price', price === undefined ? '' : priceText(price)],
    ['Address', machine.address],
    ['Topology zone', machine.topologyZone],
    ['Version', machine.version],
  ];
  return (
    <div class="machine-facts">
      <dl class="facts">
        {facts
          .filter(([, value]) => value)
          .map(([name, value]) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{value}</dd>
            </div>
          ))}
      </dl>
      <dl class="meters">
        <Meter name="CPU used" part={machine.cpu} />
        {requested && cores && (
          <Meter
            name="CPU requested"
            part={requested.cpuMillis / 1_000 / cores}
            text={numberText(requested.cpuMillis / 1_000)}
          />
        )}
        <Meter name="Memory used" part={machine.memory} />
        {requested && memoryBytes && (
          <Meter
            name="Memory requested"
            part={requested.memoryBytes / memoryBytes}
            text={sizeText(requested.memoryBytes)}
          />
        )}
        <Meter name="Fullest disk" part={disk} />
        <Meter name="Pods" part={podsLimit && pods / podsLimit} text={`${pods} of ${podsLimit}`} />
      </dl>
    </div>
  );
}

export function MachineDetails({
  cluster,
  name,
  query,
}: {
  cluster: Cluster;
  name: string;
  query: URLSearchParams;
}): VNode | null {
  const diskOf = useDisks();
  const maintenances = useMaintenances();
  const here = cluster.here.value;
  const machine = cluster.machines.value.find((one) => one.name === name);
  const cores = usePodUsage(
    name,
    here,
    (selector) => `rate(container_cpu_usage_seconds_total${selector}[2m])`,
  );
  const bytes = usePodUsage(
    name,
    here,
    (selector) => `container_memory_working_set_bytes${selector}`,
  );
  if (machine === undefined) return null;
  const rows = cluster.workloads.value
    .flatMap((workload) =>
      workload.pods
        .filter(({ pod }) => pod.spec?.nodeName === name && isInZone(pod, here) && !hasEnded(pod))
        .map((seen) => {
          const key = `${workload.namespace}/${seen.name}`;
          return { ...seen, workload, cores: cores.get(key), bytes: bytes.get(key) };
        }),
    )
    .sort((a, b) => byHealth(a.state.health, b.state.health) || (b.cores ?? 0) - (a.cores ?? 0));
  return (
    <>
      <section class="about" aria-label="Machine">
        <Facts
          machine={machine}
          state={machineState(machine, maintenances)}
          disk={machine.isDown ? undefined : diskOf(here, name)}
        />
        {machine.hasNode && (
          <Maintenance
            maintenances={maintenances}
            machine={machine}
            pods={rows.map(({ pod }) => pod)}
          />
        )}
      </section>
      {machine.hasNode && (
        <Charts
          namespace=""
          machine={{ name, zone: here ?? '' }}
          link={aboutLink(subjectFor(machine))}
          services={[]}
          query={query}
          nowMs={cluster.nowMs.value}
        />
      )}
      <Table
        title="Pods"
        rows={rows}
        keyOf={(row) => `${row.workload.namespace}/${row.name}`}
        selection={EVERYTHING}
        empty="No pods run here."
        columns={[
          [
            'Name',
            ({ name: pod, workload: { namespace } }) => (
              <>
                <ObjectLink kind="Pod" namespace={namespace} name={pod} />{' '}
                <span class="soft">{namespace}</span>
              </>
            ),
          ],
          [
            'State',
            ({ state }) =>
              machine.isDown ? (
                <State of="unknown">unknown</State>
              ) : (
                <State of={state.health}>{state.word}</State>
              ),
          ],
          [
            'Workload',
            ({ workload }) => <a href={aboutLink(workload)}>{workload.name}</a>,
            ({ workload }) => workload.id,
          ],
          ['CPU', (row) => row.cores !== undefined && coresText(row.cores), (row) => row.cores],
          [
            'Memory',
            (row) => row.bytes !== undefined && binaryBytesText(row.bytes),
            (row) => row.bytes,
          ],
          ['Restarts', ({ pod }) => restartsOf(pod), 'text'],
          [
            'Started',
            ({ pod: { status } }) =>
              status?.startTime && <Ago time={status.startTime} nowMs={cluster.nowMs.value} />,
          ],
        ]}
      >
        <a href={logsLink(`node:${name}`)}>Their logs</a>
      </Table>
      {machine.hasNode && !machine.isDown && <LossForecast type="machine" name={name} />}
    </>
  );
}
