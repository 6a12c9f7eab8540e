// The cluster state that all pages share: live objects, and the values derived from them.

import type { ReadonlySignal } from '@preact/signals';
import { computed, signal } from '@preact/signals';
import type { Change } from '../changes.ts';
import { changesOf } from '../changes.ts';
import type { Finding, Verdict } from '../findings.ts';
import { findingsOf, verdictOf } from '../findings.ts';
import type { Machine } from '../machines.ts';
import { machinesOf } from '../machines.ts';
import type {
  Controller,
  DoctorFinding,
  ClusterEvent,
  Node,
  Peer,
  Pod,
  SilencedAlert,
} from '../objects.ts';
import type { Workload } from '../workloads.ts';
import { workloadsOf } from '../workloads.ts';
import type { ShownZone, ZoneObject } from '../zones.ts';
import { shownZones, zoneOf } from '../zones.ts';
import { ask, Refused } from './ask.ts';
import type { LiveState } from './live.ts';
import { follow, poll } from './live.ts';

const TICK_MS = 10_000;
const PEERS_MS = 5_000;
/** The diagnosis is polled rarely, because it queries every machine. */
const DOCTOR_MS = 60_000;

/** The authenticated user, and the namespace that is shown; empty for all. */
export interface Person {
  readonly name: string;
  readonly namespace: string;
}

export interface Cluster {
  readonly person: Person;
  readonly nowMs: ReadonlySignal<number>;
  readonly workloads: ReadonlySignal<readonly Workload[]>;
  readonly machines: ReadonlySignal<readonly Machine[]>;
  readonly zones: ReadonlySignal<readonly ShownZone[]>;
  /** A sentence for each zone whose pods are not shown. */
  readonly missingZones: ReadonlySignal<readonly string[]>;
  readonly findings: ReadonlySignal<readonly Finding[]>;
  readonly verdict: ReadonlySignal<Verdict>;
  readonly changes: ReadonlySignal<readonly Change[]>;
  readonly events: ReadonlySignal<readonly ClusterEvent[]>;
  readonly state: ReadonlySignal<LiveState>;
  /** False until the first lists have arrived. Until then nothing is shown about the cluster. */
  readonly isKnown: ReadonlySignal<boolean>;
  readonly doctor: ReadonlySignal<LiveState>;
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
  readonly status?: { readonly userInfo?: { readonly username?: string } };
}

/** Finds the user and what they may see. Undefined if they are not authenticated. */
export async function findPerson(namespace: string): Promise<Person | undefined> {
  try {
    const review = await ask<SelfReview>('/apis/authentication.k8s.io/v1/selfsubjectreviews', {
      method: 'POST',
      body: { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' },
    });
    const name = review.status?.userInfo?.username ?? '';
    if (namespace !== '') return { name, namespace };
    const own = /^system:serviceaccount:([^:]+):/.exec(name)?.[1] ?? 'default';
    return { name, namespace: (await may({ verb: 'list', resource: 'pods' })) ? '' : own };
  } catch (error) {
    if (error instanceof Refused && error.code === 401) return undefined;
    throw error;
  }
}

/** Starts to watch everything that the user may see. */
export function openCluster(person: Person, stopped: AbortSignal): Cluster {
  const within = person.namespace === '' ? '' : `/namespaces/${person.namespace}`;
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
  const zoneList = poll<{ readonly items: readonly ZoneObject[] }>(
    '/apis/skein.dev/v1/zones',
    PEERS_MS,
    stopped,
  );
  const zones = computed(() => shownZones(zoneList.value.value?.items ?? []));
  const peers = poll<{ readonly items: readonly Peer[] }>(
    '/apis/skein.dev/v1/peers',
    PEERS_MS,
    stopped,
  );
  const diagnosis = poll<{ readonly status: { readonly findings: readonly DoctorFinding[] } }>(
    '/apis/skein.dev/v1/diagnoses/self',
    DOCTOR_MS,
    stopped,
  );

  const alerts = poll<{ readonly items: readonly SilencedAlert[] }>(
    `/apis/skein.dev/v1${within}/alerts`,
    DOCTOR_MS,
    stopped,
  );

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
    const here = zones.value.find(({ isHere }) => isHere)?.name;
    for (const pod of pods.value.value.values()) {
      if (here !== undefined && (zoneOf(pod) ?? here) !== here) continue;
      const { spec, status } = pod;
      const isThere = status?.phase !== 'Succeeded' && status?.phase !== 'Failed';
      const node = spec?.nodeName ?? '';
      if (isThere) counts.set(node, (counts.get(node) ?? 0) + 1);
    }
    return counts;
  });
  const peerItems = computed(() => peers.value.value?.items ?? []);
  const workloads = computed(() => {
    const all = Object.entries(controllers).map(([kind, live]) => [
      kind,
      live.value.value.values(),
    ]);
    const running = { pods: pods.value.value.values(), controllers: Object.fromEntries(all) };
    return workloadsOf(running, nowMs.value);
  });
  const machines = computed(() =>
    machinesOf(nodes.value.value.values(), peerItems.value, podsOn.value),
  );
  const findings = computed(() =>
    findingsOf(
      machines.value,
      workloads.value,
      diagnosis.value.value?.status.findings ?? [],
      alerts.value.value?.items,
    ),
  );
  return {
    person,
    nowMs,
    workloads,
    machines,
    zones,
    missingZones: pods.missing,
    findings,
    verdict: computed(() =>
      state.value === 'refused'
        ? UNSEEN
        : verdictOf(findings.value, machines.value, workloads.value),
    ),
    events: computed(() => [...events.value.value.values()]),
    changes: computed(() =>
      changesOf(
        {
          workloads: workloads.value,
          nodes: nodes.value.value.values(),
          peers: peerItems.value,
          events: events.value.value.values(),
        },
        nowMs.value,
      ),
    ),
    state,
    isKnown: computed(() => lists.every((one) => one.isKnown.value)),
    doctor: diagnosis.state,
  };
}
