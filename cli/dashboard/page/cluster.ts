// The cluster state that all pages share: live objects, and the values derived from them.

import { computed, signal, type ReadonlySignal } from '@preact/signals';
import type { ChangeObject } from '../../../actors/objects/history/change.ts';
import { changesOf, newestFirst, type Change } from '../changes.ts';
import type { Finding, FindingsGap, Overview, ServedFinding, Verdict } from '../findings.ts';
import { findingsOf, healthFrom, overviewOf } from '../findings.ts';
import type { HealthOf } from '../health.ts';
import { machinesOf, type Machine } from '../machines.ts';
import type { Controller, ClusterEvent, Node, Peer, Pod } from '../objects.ts';
import { hasEnded } from '../pod-state.ts';
import { workloadsOf, type Workload } from '../workloads.ts';
import { isInZone, shownZones, type ShownZone, type ZoneObject } from '../zones.ts';
import { ask, Refused } from './ask.ts';
import { follow, poll, POLL_INTERVAL_MS, type List, type LiveState } from './live.ts';
import { invitedNamespaces } from './session.ts';

const TICK_MS = 10_000;
const HISTORY_INTERVAL_MS = 15_000;
export const SKEIN_API = '/apis/skein.dev/v1';

/** The authenticated user, and the namespaces that are shown; none for all. */
export interface Person {
  readonly name: string;
  readonly namespaces: readonly string[];
}

export interface Cluster {
  readonly person: Person;
  /** The part of an API path that selects the shown namespaces, for `follow` and `poll`; empty for all. */
  readonly within: string;
  /** The zone that serves the page. Undefined if the user may list neither zones nor peers. */
  readonly here: ReadonlySignal<string | undefined>;
  readonly nowMs: ReadonlySignal<number>;
  readonly workloads: ReadonlySignal<readonly Workload[]>;
  readonly machines: ReadonlySignal<readonly Machine[]>;
  readonly zones: ReadonlySignal<readonly ShownZone[]>;
  /** A sentence for each zone whose pods are not shown. */
  readonly missingZones: ReadonlySignal<readonly string[]>;
  readonly findings: ReadonlySignal<readonly Finding[]>;
  /** Why `findings` may lack problems; undefined while it is current and complete. */
  readonly findingsGap: ReadonlySignal<FindingsGap | undefined>;
  readonly healthOf: ReadonlySignal<HealthOf>;
  readonly overview: ReadonlySignal<Overview>;
  readonly changes: ReadonlySignal<readonly Change[]>;
  /** The last entries of each namespace's change history, the newest first. */
  readonly recorded: ReadonlySignal<readonly ChangeObject[]>;
  readonly events: ReadonlySignal<readonly ClusterEvent[]>;
  readonly state: ReadonlySignal<LiveState>;
  /** False until the first lists have arrived. Until then nothing is shown about the cluster. */
  readonly isKnown: ReadonlySignal<boolean>;
}

const UNSEEN: Verdict = {
  health: 'attention',
  sentence: 'You may not list workloads: ask for a role, such as view.',
};

const REVIEWS = '/apis/authorization.k8s.io/v1';

/** Asks the API whether the user has this permission. */
export async function may(attributes: Readonly<Record<string, string>>): Promise<boolean> {
  const body = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: { resourceAttributes: attributes },
  };
  const path = `${REVIEWS}/selfsubjectaccessreviews`;
  const review = await ask<{ readonly status?: { readonly allowed?: boolean } }>(path, {
    method: 'POST',
    body,
  });
  return review.status?.allowed === true;
}

interface SelfReview {
  readonly status?: {
    readonly userInfo?: { readonly username?: string; readonly groups?: readonly string[] };
  };
}

/** Finds the user and what they may see. Undefined if they are not authenticated. */
export async function findPerson(): Promise<Person | undefined> {
  try {
    const review = await ask<SelfReview>('/apis/authentication.k8s.io/v1/selfsubjectreviews', {
      method: 'POST',
      body: { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' },
    });
    const name = review.status?.userInfo?.username ?? '';
    const namespaces = invitedNamespaces(review.status?.userInfo?.groups ?? []);
    if (namespaces.length > 0) return { name, namespaces };
    const own = /^system:serviceaccount:([^:]+):/.exec(name)?.[1] ?? 'default';
    return { name, namespaces: (await may({ verb: 'list', resource: 'pods' })) ? [] : [own] };
  } catch (error) {
    if (error instanceof Refused && error.code === 401) return undefined;
    throw error;
  }
}

/** Polls the server's findings. They are current only while the watches are too. */
function pollFindings(
  within: string,
  { here, state }: Pick<Cluster, 'here' | 'state'>,
  stopped: AbortSignal,
): Pick<Cluster, 'findings' | 'findingsGap' | 'healthOf'> {
  const isPartial = signal(false);
  const served = poll<List<ServedFinding>>(
    `${SKEIN_API}${within}/findings?logs=true`,
    POLL_INTERVAL_MS,
    stopped,
    { onMissing: (zones) => (isPartial.value = zones.length > 0) },
  );
  // An unchanged response must not make the page group thousands of pods again.
  const text = computed(() => JSON.stringify(served.value.value?.items ?? []));
  const findings = computed(() =>
    findingsOf(JSON.parse(text.value) as ServedFinding[], here.value),
  );
  const findingsGap = computed((): FindingsGap | undefined => {
    if (state.value === 'lost') return 'lost';
    if (served.state.value !== 'live') return served.state.value;
    return isPartial.value ? 'partial' : undefined;
  });
  const isCurrent = computed(() => (findingsGap.value ?? 'partial') === 'partial');
  const healthOf = computed(() => healthFrom(findings.value, isCurrent.value));
  return { findings, findingsGap, healthOf };
}

/** Starts to watch everything that the user may see. */
export function openCluster(person: Person, stopped: AbortSignal): Cluster {
  const within = person.namespaces.length === 0 ? '' : `/namespaces/${person.namespaces.join(',')}`;
  const core = `/api/v1${within}`;
  const apps = `/apis/apps/v1${within}`;
  const pods = follow<Pod>(`${core}/pods`, stopped);
  const controllers = {
    Deployment: follow<Controller>(`${apps}/deployments`, stopped),
    StatefulSet: follow<Controller>(`${apps}/statefulsets`, stopped),
    DaemonSet: follow<Controller>(`${apps}/daemonsets`, stopped),
    Job: follow<Controller>(`/apis/batch/v1${within}/jobs`, stopped),
  };
  const events = follow<ClusterEvent>(`${core}/events`, stopped);
  const nodes = follow<Node>('/api/v1/nodes', stopped);
  const zoneList = poll<List<ZoneObject>>(`${SKEIN_API}/zones`, POLL_INTERVAL_MS, stopped);
  const zones = computed(() => shownZones(zoneList.value.value?.items ?? []));
  const peers = poll<List<Peer>>(`${SKEIN_API}/peers`, POLL_INTERVAL_MS, stopped);
  const peerItems = computed(() => peers.value.value?.items ?? []);
  const here = computed(
    () =>
      zones.value.find(({ isHere }) => isHere)?.name ??
      peerItems.value.find(({ spec }) => spec?.zone !== undefined)?.spec?.zone,
  );

  const history = poll<List<ChangeObject>>(
    `${SKEIN_API}${within}/changes?newest=10`,
    HISTORY_INTERVAL_MS,
    stopped,
  );
  const recorded = computed(() => newestFirst(history.value.value?.items ?? []));

  const nowMs = signal(Date.now());
  const tick = setInterval(() => (nowMs.value = Date.now()), TICK_MS);
  stopped.addEventListener('abort', () => clearInterval(tick), { once: true });

  const lists = [pods, ...Object.values(controllers), nodes];
  const state = computed<LiveState>(() => {
    const all = lists.map((one) => one.state.value);
    if (all.includes('lost')) return 'lost';
    if (all.every((one) => one === 'refused')) return 'refused';
    return all.includes('asking') ? 'asking' : 'live';
  });
  const podsOn = computed(() => {
    const counts = new Map<string, number>();
    for (const pod of pods.value.value.values()) {
      if (hasEnded(pod) || !isInZone(pod, here.value)) continue;
      const node = pod.spec?.nodeName ?? '';
      counts.set(node, (counts.get(node) ?? 0) + 1);
    }
    return counts;
  });
  const { findings, findingsGap, healthOf } = pollFindings(within, { here, state }, stopped);
  const workloads = computed(() => {
    const all = Object.entries(controllers).map(([kind, live]) => [
      kind,
      live.value.value.values(),
    ]);
    const running = { pods: pods.value.value.values(), controllers: Object.fromEntries(all) };
    return workloadsOf(running, healthOf.value);
  });
  const machines = computed(() =>
    machinesOf(nodes.value.value.values(), peerItems.value, podsOn.value, healthOf.value),
  );
  const overview = computed(() => {
    const around = { machines: machines.value, workloads: workloads.value, gap: findingsGap.value };
    const shown = overviewOf(findings.value, around);
    const isUnseen = state.value === 'refused' && shown.problems.length === 0;
    return isUnseen ? { ...shown, verdict: UNSEEN } : shown;
  });
  return {
    person,
    within,
    here,
    nowMs,
    workloads,
    machines,
    zones,
    missingZones: pods.missing,
    findings,
    findingsGap,
    healthOf,
    overview,
    recorded,
    events: computed(() => [...events.value.value.values()]),
    changes: computed(() =>
      changesOf(
        {
          workloads: workloads.value,
          nodes: nodes.value.value.values(),
          peers: peerItems.value,
          events: events.value.value.values(),
          recorded: recorded.value,
        },
        nowMs.value,
      ),
    ),
    state,
    isKnown: computed(() => lists.every((one) => one.isKnown.value)),
  };
}
