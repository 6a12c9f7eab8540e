// The convergence check for a healed, quiet zone: lists every reason why the zone has not converged yet.

import { nodeOfLocalVolume } from '../../actors/objects/storage/volume-claims.ts';
import type { ObjectView } from '../../actors/objects/objects.ts';
import type { Stored } from '../../actors/kinds/kinds.ts';
import { DUTY_PREFIX, parseHolder } from '../../actors/zone/duties/duty.ts';
import { allocationKey, readAllocation } from '../../actors/objects/scheduling/allocation.ts';
import { isConditionTrue } from '../../actors/kinds/meta/conditions.ts';
import { isNodeReady } from '../../actors/kinds/core/node-status.ts';
import { prefixEnd, type Store } from '../../consensus/index.ts';
import type { Cluster, UpMember } from './cluster.ts';

/** Empty once the zone has converged. `duties` are the duties that must have a holder. */
export function unmet(cluster: Cluster, duties: ReadonlySet<string>): readonly string[] {
  const up = cluster.up();
  const count = up.length + cluster.lightPeers().length;
  if (up.length === 0 || count < cluster.members().length) return [`${count} peers are up`];
  const leaving = cluster.members().filter(({ standing }) => standing === 'leaving');
  if (leaving.length > 0) return leaving.map(({ name }) => `${name} has not left yet`);
  const { objects, store } = up[0]!.life.peer;
  return [
    ...zoneProblems(up),
    ...dutyProblems(up, store, duties),
    ...nodeProblems(objects.view, cluster),
    ...deploymentProblems(objects.view),
    ...setProblems(objects.view),
    ...endpointProblems(objects.view),
    ...containerProblems(cluster, objects.view),
    ...promiseProblems(objects.view, store),
    ...volumeProblems(cluster, objects.view),
  ];
}

/**
 * The expected number of voters, given `full` full peers (each its own failure domain) among `all`. A witness counts if
 * there are two full peers.
 */
const votersOf = (full: number, all: number): number =>
  full === 2 && all > 2 ? 3 : Math.min(5, full % 2 === 0 ? full - 1 : full);

/** One leader, voters that are the right number, and the same state everywhere. */
function zoneProblems(up: readonly UpMember[]): readonly string[] {
  const problems: string[] = [];
  const statuses = up.map(({ life }) => life.peer.store.status());
  const leaders = statuses.filter(({ role }) => role === 'leader');
  if (leaders.length !== 1) problems.push(`${leaders.length} leaders`);
  const voters = votersOf(up.filter(({ isWitness }) => !isWitness).length, up.length);
  for (const [i, { revision, term, voters: seen }] of statuses.entries()) {
    const { name } = up[i]!;
    if (revision !== statuses[0]!.revision) problems.push(`${name} is at revision ${revision}`);
    if (term !== statuses[0]!.term) problems.push(`${name} is in term ${term}`);
    if (seen.length !== voters) problems.push(`${name} sees voters ${seen.join(', ')}`);
  }
  return problems;
}

function dutyProblems(
  up: readonly UpMember[],
  store: Store,
  duties: ReadonlySet<string>,
): readonly string[] {
  return [...duties].flatMap((duty) => {
    const holder = parseHolder(store.view.get(`${DUTY_PREFIX}${duty}`)?.value ?? '');
    return up.some(({ name }) => name === holder?.peer) ? [] : [`nobody holds duty ${duty}`];
  });
}

function nodeProblems(view: ObjectView, cluster: Cluster): readonly string[] {
  const nodes = view.list('Node');
  const full = cluster.members().filter(({ isWitness }) => !isWitness);
  return [
    ...(nodes.length === full.length ? [] : [`${nodes.length} nodes`]),
    ...nodes
      .filter((node) => !isNodeReady(node) || (node.spec?.taints ?? []).length > 0)
      .map((node) => `node ${node.metadata?.name} is not ready or tainted`),
  ];
}

const podsOf = (view: ObjectView, deployment: Stored<'Deployment'>): readonly Stored<'Pod'>[] =>
  view
    .listOwnedBy('ReplicaSet', deployment.metadata?.uid ?? '')
    .flatMap((set) => view.listOwnedBy('Pod', set.metadata?.uid ?? ''));

const isReady = ({ status, metadata }: Stored<'Pod'>): boolean =>
  status?.phase === 'Running' &&
  metadata?.deletionTimestamp === undefined &&
  isConditionTrue(status.conditions, 'Ready');

const describePod = ({ metadata, spec, status }: Stored<'Pod'>): string =>
  `${metadata?.name} ${spec?.nodeName ?? 'unbound'} ${status?.phase}` +
  (metadata?.deletionTimestamp === undefined ? '' : ' ending');

/** Exactly the desired replicas, all ready, all of the newest template, and a status that says so; nothing else is left. */
function deploymentProblems(view: ObjectView): readonly string[] {
  const problems: string[] = [];
  const owned = new Set<string>();
  for (const deployment of view.list('Deployment')) {
    const name = deployment.metadata?.name;
    const wanted = deployment.spec?.replicas ?? 1;
    const pods = podsOf(view, deployment);
    for (const pod of pods) owned.add(pod.metadata?.uid ?? '');
    const version = versionOf(deployment.spec?.template.metadata?.annotations);
    const current = pods.filter(
      (pod) => isReady(pod) && versionOf(pod.metadata?.annotations) === version,
    );
    if (current.length !== wanted || pods.length !== wanted) {
      problems.push(
        `deployment ${name} wants ${wanted}, ${current.length} are current and ready of ` +
          `[${pods.map(describePod).join(', ')}]`,
      );
    }
    const { observedGeneration, readyReplicas = 0, updatedReplicas = 0 } = deployment.status ?? {};
    const tells = observedGeneration === deployment.metadata?.generation;
    if (!tells || readyReplicas !== wanted || updatedReplicas !== wanted) {
      problems.push(`the status of deployment ${name} is behind`);
    }
  }
  for (const set of view.list('StatefulSet')) {
    for (const pod of view.listOwnedBy('Pod', set.metadata?.uid ?? '')) {
      owned.add(pod.metadata?.uid ?? '');
    }
  }
  const left = view.list('Pod').filter(({ metadata }) => !owned.has(metadata?.uid ?? ''));
  if (left.length > 0) problems.push(`${left.length} pods belong to nothing`);
  return problems;
}

/** Every ordinal has a ready pod of the newest template, and the status says so. */
function setProblems(view: ObjectView): readonly string[] {
  return view.list('StatefulSet').flatMap((set) => {
    const { name, uid, generation } = set.metadata;
    const wanted = set.spec?.replicas ?? 1;
    const version = versionOf(set.spec?.template.metadata?.annotations);
    const pods = view.listOwnedBy('Pod', uid);
    const good = pods.filter(
      (pod) => isReady(pod) && versionOf(pod.metadata?.annotations) === version,
    );
    const { observedGeneration, readyReplicas, updateRevision, currentRevision } = set.status ?? {};
    const tells = observedGeneration === generation && readyReplicas === wanted;
    if (good.length === wanted && pods.length === wanted && tells) {
      return updateRevision === currentRevision ? [] : [`set ${name} never ends its rollout`];
    }
    return [`set ${name} wants ${wanted}, has [${pods.map(describePod).join(', ')}]`];
  });
}

const versionOf = (annotations: Readonly<Record<string, string>> | undefined): string =>
  annotations?.['version'] ?? '';

/** Ready addresses of a Service are the addresses of the ready pods that it selects. */
function endpointProblems(view: ObjectView): readonly string[] {
  return view.list('Service').flatMap((service) => {
    const name = service.metadata?.name;
    const app = service.spec?.selector?.['app'];
    if (app === undefined) return [];
    const wanted = view
      .list('Pod', 'default')
      .filter((pod) => pod.metadata?.labels?.['app'] === app && isReady(pod))
      .map(({ status }) => status?.podIP ?? '');
    const found = view
      .list('EndpointSlice', 'default')
      .filter(({ metadata }) => metadata?.labels?.['kubernetes.io/service-name'] === name)
      .flatMap(({ endpoints }) => endpoints)
      .filter(({ conditions }) => conditions?.ready === true)
      .flatMap(({ addresses }) => addresses);
    const isEqual = JSON.stringify(wanted.sort()) === JSON.stringify(found.sort());
    return isEqual ? [] : [`service ${name} reaches ${found.join(' ')}, not ${wanted.join(' ')}`];
  });
}

/** Every pod that the store binds runs exactly once, on its node, and nothing else runs. */
function containerProblems(cluster: Cluster, view: ObjectView): readonly string[] {
  const problems: string[] = [];
  const live = new Map<string, number>();
  for (const { name, machine } of cluster.members()) {
    for (const { podUid, id } of machine.containers.running()) {
      const node = view.getByUid('Pod', podUid)?.spec?.nodeName;
      if (node !== name) problems.push(`${id} runs on ${name}, the store says ${node}`);
      live.set(podUid, (live.get(podUid) ?? 0) + 1);
    }
  }
  for (const pod of view.list('Pod')) {
    const copies = live.get(pod.metadata?.uid ?? '') ?? 0;
    if (copies !== 1) problems.push(`pod ${pod.metadata?.name} has ${copies} live copies`);
  }
  return problems;
}

/** Data is where the store says, and nothing is left of claims and pods that have gone. */
function volumeProblems(cluster: Cluster, view: ObjectView): readonly string[] {
  const problems: string[] = [];
  const volumes = view.list('PersistentVolume');
  for (const { name, machine } of cluster.members()) {
    const own = volumes.filter((volume) => nodeOfLocalVolume(volume) === name);
    const said = own.map(({ metadata }) => metadata?.name ?? '').sort();
    const found = [...machine.volumes.claims(), ...machine.snapshots.volumes()].sort();
    if (said.join() !== found.join()) {
      problems.push(`${name} has the volumes [${found.join()}], the store says [${said.join()}]`);
    }
    for (const uid of machine.volumes.pods()) {
      const node = view.getByUid('Pod', uid)?.spec?.nodeName;
      if (node !== name) problems.push(`${name} keeps volumes of pod ${uid}, which is on ${node}`);
    }
  }
  for (const { metadata, status } of view.list('PersistentVolumeClaim')) {
    if (status?.phase !== 'Bound') problems.push(`claim ${metadata?.name} is ${status?.phase}`);
  }
  return problems;
}

/** No allocation remains without its pod. */
function promiseProblems(view: ObjectView, store: Store): readonly string[] {
  const prefix = allocationKey('');
  return store.view.range(prefix, prefixEnd(prefix)).kvs.flatMap((record) =>
    Object.keys(readAllocation(record))
      .filter((uid) => view.getByUid('Pod', uid) === undefined)
      .map((uid) => `${record.key} still promises room to pod ${uid}`),
  );
}
