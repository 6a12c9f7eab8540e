// Cross-zone invariants, checked during a run and at its end.

import { charterKey, type Charter } from '../../../actors/objects/federation/charter.ts';
import { failoverStatesOf } from '../../../actors/objects/federation/zone-records.ts';
import { isPodActive } from '../../../actors/kinds/pod/pod-status.ts';
import type { KindName } from '../../../actors/kinds/kinds.ts';
import type { Cluster } from '../cluster.ts';
import type { Judge } from '../verdict.ts';
import type { TiedZones } from '../federated-zones.ts';

export type ZoneCheck =
  | 'charter'
  | 'counts'
  | 'coverage'
  | 'deletion'
  | 'lost write'
  | 'not healed'
  | 'noise'
  | 'failure';

const AGREEMENT_SECONDS = 30;
const REPORT_SECONDS = 5;

const FOLLOWED = ['ConfigMap', 'Deployment', 'Service'] as const satisfies readonly KindName[];

const viewOf = (cluster: Cluster) => cluster.up()[0]!.life.peer.objects.view;

/**
 * Checks that each version has one charter, and that no mirror of a live object is deleted. These runs delete no
 * objects.
 */
export function watchZones(zones: TiedZones, judge: Judge<ZoneCheck>): void {
  const charters = new Map<string, string>();
  for (const [zone, cluster] of zones.zones) {
    cluster.onUp(({ name }, { store, objects }) => {
      const inspect = (): void => {
        const text = store.view.get(charterKey)?.value;
        if (text === undefined) return;
        const { epoch, version } = JSON.parse(text) as Charter;
        const known = charters.get(`${epoch}.${version}`);
        charters.set(`${epoch}.${version}`, text);
        if (known !== undefined && known !== text) {
          judge.say('charter', `${name} knows another charter of version ${version}`);
        }
      };
      store.watch(charterKey, `${charterKey}\0`, store.view.revision(), {
        events: inspect,
        ended: () => undefined,
      });
      objects.view.watch(FOLLOWED, ({ kind, key, object }) => {
        if (object !== undefined || key.namespace !== 'shop') return;
        judge.say('deletion', `${kind} ${key.name} was deleted in ${zone}, as ${name} saw it`);
      });
    });
  }
}

const isReady = ({
  metadata,
  status,
}: ReturnType<ReturnType<typeof viewOf>['list']>[number] & {
  readonly status?: {
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
}): boolean =>
  metadata?.deletionTimestamp === undefined &&
  status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') === true;

/** What is not yet as it should be once everything works again. */
export function unmetOf(zones: TiedZones, deployments: readonly string[]): readonly string[] {
  const clusters = [...zones.zones];
  const down = clusters.filter(([, one]) => one.up().length < one.members().length);
  if (down.length > 0) return down.map(([zone]) => `peers of ${zone} are down`);
  return deployments.flatMap((name) => {
    const seen = clusters.map(([zone, cluster]) => {
      const view = viewOf(cluster);
      const deployment = view.get('Deployment', 'shop', name);
      const pods = view.list('Pod', 'shop').filter((pod) => pod.metadata?.labels?.['app'] === name);
      return { zone, deployment, pods: pods.length, ready: pods.filter(isReady).length };
    });
    const wanted = new Set(seen.map(({ deployment }) => deployment?.spec?.replicas));
    if (wanted.size > 1) return [`${name} is wanted differently: ${[...wanted].join(', ')}`];
    const [replicas = 1] = wanted;
    const [pods, ready] = [
      seen.reduce((sum, one) => sum + one.pods, 0),
      seen.reduce((sum, one) => sum + one.ready, 0),
    ];
    const told = seen.filter(
      ({ deployment }) => deployment?.status?.availableReplicas !== replicas,
    );
    return [
      ...(pods === replicas && ready === replicas
        ? []
        : [`${name} has ${pods} pods, ${ready} ready, of ${replicas}`]),
      ...told.map(({ zone, deployment }) => {
        const { availableReplicas } = deployment?.status ?? {};
        return `${zone} tells ${availableReplicas} available copies of ${name}, not ${replicas}`;
      }),
    ];
  });
}

/** The zones whose status of a Deployment differs from the pods of all zones that are up. */
export function wrongCounts(zones: TiedZones, deployments: readonly string[]): readonly string[] {
  const up = [...zones.zones].filter(([, cluster]) => cluster.up().length > 0);
  return deployments.flatMap((name) => {
    const pods = up
      .flatMap(([, cluster]) => viewOf(cluster).list('Pod', 'shop'))
      .filter((pod) => pod.metadata?.labels?.['app'] === name && isPodActive(pod));
    const running = `${pods.filter(isReady).length} ready of ${pods.length}`;
    return up.flatMap(([zone, cluster]) => {
      const { replicas = 0, readyReplicas = 0 } =
        viewOf(cluster).get('Deployment', 'shop', name)?.status ?? {};
      const reported = `${readyReplicas} ready of ${replicas}`;
      return reported === running
        ? []
        : [`${zone} reports ${reported} for ${name}, but there are ${running}`];
    });
  });
}

/** Connected zones agree on who covers for whom: none counts another as lost, and none both covers and is covered. */
export function disagreements(zones: TiedZones): readonly string[] {
  const claims = [...zones.zones].flatMap(([zone, cluster]) =>
    [...failoverStatesOf(cluster.up()[0]!.life.peer.store.view)].map(([other, { state }]) => ({
      zone,
      other,
      state,
    })),
  );
  return claims
    .filter(({ zone, state }) => state === 'silent' || claims.some(({ other }) => other === zone))
    .map(({ zone, other, state }) => `${zone} covers for ${other}, which it counts as ${state}`);
}

export const areConnected = (zones: TiedZones): boolean =>
  [...zones.zones.values()].every(
    (cluster) =>
      cluster.up().length === cluster.members().length &&
      cluster
        .up()
        .every(({ life }) =>
          life.peer.federation
            .zones()
            .every(({ isReachable, report }) => isReachable && report?.hasQuorum === true),
        ),
  );

/**
 * Checks that zones agree 30 s after they are connected again, and from then on that no reported count is wrong for
 * longer than a report takes. Returns a function that stops the checks.
 */
export function watchRecovery(
  zones: TiedZones,
  deployments: readonly string[],
  judge: Judge<ZoneCheck>,
): () => void {
  const { simulation } = zones.world;
  let [connectedFor, wrongFor, isOver] = [0, 0, false];
  const check = (): void => {
    if (isOver) return;
    simulation.schedule(1_000, check);
    if (connectedFor === 0 && !areConnected(zones)) return;
    connectedFor += 1;
    if (connectedFor === AGREEMENT_SECONDS)
      disagreements(zones).forEach((what) => judge.say('coverage', what));
    const wrong = connectedFor < AGREEMENT_SECONDS ? [] : wrongCounts(zones, deployments);
    wrongFor = wrong.length === 0 ? 0 : wrongFor + 1;
    if (wrongFor === REPORT_SECONDS) wrong.forEach((what) => judge.say('counts', what));
  };
  check();
  return () => (isOver = true);
}

/** Every note that another zone had when it was acknowledged is in every zone. */
export function judgeNotes(
  zones: TiedZones,
  kept: readonly string[],
  judge: Judge<ZoneCheck>,
): void {
  for (const [zone, cluster] of zones.zones) {
    const there = new Set(
      viewOf(cluster)
        .list('ConfigMap', 'shop')
        .map(({ metadata }) => metadata?.name),
    );
    const missing = kept.filter((name) => !there.has(name));
    if (missing.length > 0) judge.say('lost write', `${zone} lacks ${missing.join(', ')}`);
  }
}
