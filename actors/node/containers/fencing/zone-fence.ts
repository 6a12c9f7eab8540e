// Fencing between zones: holds the writer leases for this node's geo-replicated volumes, and sets their pods' deadlines.
//
//   automatic failover is off     the pods have no deadline
//   it is on                      they are killed before the leases at a majority of voting zones can have expired
//   another zone has taken over   they are killed at once

import type { Store } from '../../../../consensus/index.ts';
import { failed, SkeinError, spawnLoop, wait } from '../../../../runtime/index.ts';
import type { Clock, Result, Spawn } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { isExemptFromLease } from '../../../kinds/pod/single-writer.ts';
import { charterOf, charterRecord, ownZone } from '../../../objects/federation/charter.ts';
import type { PrimaryRecord } from '../../../objects/federation/charter.ts';
import { isQuorum } from '../../../objects/federation/quorum.ts';
import {
  EXTENDED_WRITER_LEASE_MS,
  WRITER_LEASE_MS,
  type AskWriterLease,
} from '../../../objects/federation/zone-writer-leases.ts';
import {
  automaticFailoverOf,
  failsOverAutomatically,
  primaryOf,
  writeRefusal,
  writtenClaims,
  zoneThatEnded,
} from '../../../objects/federation/primary-record.ts';
import { isGeoVolume, nodeOfGeoVolume } from '../../../objects/storage/geo-volumes.ts';
import { localVolumesOf } from '../../../objects/storage/local-claims.ts';
import { setDeadline, uidOf, type FenceArgs, type ZoneDeadlines } from './writer-deadlines.ts';
import { gracefulStopMs, killTimeOf } from './writer-lease.ts';
import { phaseOf } from '../../../objects/federation/move-phases.ts';
import { isAuxiliaryVolume } from '../../../objects/storage/volume-moves.ts';

const RENEW_INTERVAL_MS = 3_000;
/** While a lease is missing, as after a start of the peer. */
const RETRY_MS = 1_000;
const BARRIER_TIMEOUT_MS = 2_000;
/** How long a container start or a stop of the peer waits for the voting zones. */
const LEASE_TIMEOUT_MS = 3_000;

type Pod = Stored<'Pod'>;

export interface ZoneFence extends ZoneDeadlines {
  /** What this node tells a standby about the fencing of a namespace's writers. */
  readonly proof: (namespace: string) => {
    readonly fence: number | undefined;
    readonly isLeaseHeld: boolean;
  };
  /** Extends the leases, so that a restart of the peer or the machine causes no takeover. Sets no deadline afterwards. */
  readonly depart: () => Promise<void>;
  readonly stop: () => void;
}

export interface ZoneFenceDependencies extends Pick<
  FenceArgs,
  'objects' | 'driver' | 'node' | 'peer' | 'sinceBootMs'
> {
  readonly store: Pick<Store, 'view' | 'watch' | 'barrier'>;
  readonly askWriterLease: AskWriterLease;
  readonly clock: Clock;
  readonly spawn: Spawn;
}

interface Leases {
  /** The takeover under which they were granted. */
  readonly takeover: number;
  /** By granting zone: when the writers must be dead, by `sinceBootMs`. */
  readonly killAtMsByZone: Map<string, number>;
  /** By granting zone: the id of an extended lease from an earlier run of this peer. */
  readonly extensions: Map<string, number | undefined>;
  /** The version of the charter's `fence` under which all writers were last given deadlines. */
  armed?: number | undefined;
}

const STOP_WITHIN_MS = gracefulStopMs(WRITER_LEASE_MS);
const NOW = { killAtMs: 0, stopWithinMs: 0 };

export function createZoneFence(deps: ZoneFenceDependencies): ZoneFence {
  const { store, objects, node, peer, sinceBootMs, clock } = deps;
  const records = store.view;
  const leases = new Map<string, Leases>();
  /** When this run of the peer last had a current view of its zone's store. */
  let quorumMs: number | undefined;
  /** After a stop, no deadline is set: a regular lease would shorten a deadline that relies on the extension. */
  let isRetired = false;

  const governs = (pod: Pod): boolean => localVolumesOf(objects.view, pod).some(isGeoVolume);
  /** The zone that took over a volume of the pod, and has deleted it since. */
  const endingZoneOf = (pod: Pod): string | undefined =>
    localVolumesOf(objects.view, pod)
      .map(({ metadata }) => zoneThatEnded(records, pod.metadata.namespace, metadata.name))
      .find((zone) => zone !== undefined);
  const namespacesHere = (): readonly string[] => [
    ...new Set(
      objects.view
        .list('PersistentVolume')
        .filter((one) => nodeOfGeoVolume(one) === node && !isAuxiliaryVolume(objects.view, one))
        .flatMap((one) => one.spec?.claimRef?.namespace ?? []),
    ),
  ];
  const podsIn = (namespace: string): readonly Pod[] =>
    objects.view
      .podsOnNode(node)
      .filter((pod) => pod.metadata.namespace === namespace && !isPodTerminal(pod) && governs(pod));

  function leasesOf(namespace: string, primary: PrimaryRecord): Leases {
    const takeover = primary.takeover?.version ?? 0;
    // Leases from before a takeover promise nothing, also if this zone has become the primary zone again.
    if (leases.get(namespace)?.takeover !== takeover)
      leases.set(namespace, { takeover, killAtMsByZone: new Map(), extensions: new Map() });
    return leases.get(namespace)!;
  }

  /**
   * The latest time for which a majority of voting zones has granted a lease. Every majority that could accept a
   * failover includes one of these zones. Without such a majority, the time lies in the past.
   */
  function quorumKillAtMs(namespace: string, primary: PrimaryRecord): number {
    const held = [...leasesOf(namespace, primary).killAtMsByZone].sort(([, a], [, b]) => b - a);
    const last = held.find((_, at) =>
      isQuorum(charterOf(records)!, new Set(held.slice(0, at + 1).map(([zone]) => zone))),
    );
    return last?.[1] ?? -Infinity;
  }
  const isHeld = (namespace: string, primary: PrimaryRecord): boolean =>
    sinceBootMs() < quorumKillAtMs(namespace, primary) - STOP_WITHIN_MS;

  /** Sets or lifts the pod's deadline, as the charter and the leases require now. */
  function arm(pod: Pod): Promise<Result<void>> {
    const namespace = pod.metadata.namespace;
    const primary = primaryOf(records, namespace);
    const isWriter = primary !== undefined && writtenClaims(pod, primary).length > 0;
    // Another zone has taken over, so every further write would be lost.
    if ((isWriter && primary.zone !== ownZone(records)) || endingZoneOf(pod) !== undefined)
      return setDeadline(deps, NOW, pod);
    if (!isWriter || !failsOverAutomatically(primary))
      return deps.driver.setDeadline(uidOf(pod), undefined);
    if (isHeld(namespace, primary)) {
      const deadline = {
        killAtMs: quorumKillAtMs(namespace, primary),
        stopWithinMs: STOP_WITHIN_MS,
      };
      return setDeadline(deps, deadline, pod);
    }
    const why = `namespace ${namespace} has singleWriters: move, and no majority of voting zones has confirmed that this zone may write its volumes`;
    return Promise.resolve(failed(new SkeinError('unavailable', why)));
  }

  async function armAll(namespace: string): Promise<void> {
    // A stale charter could lift a deadline on which a standby relies.
    if (isRetired || quorumMs === undefined) return;
    const primary = primaryOf(records, namespace);
    const pods = podsIn(namespace);
    // The node's own lease governs the deadlines of the other marked pods.
    const results = await Promise.all(pods.filter(isExemptFromLease).map(arm));
    if (!failsOverAutomatically(primary) || !isHeld(namespace, primary)) return;
    const isMissed = (pod: Pod): boolean =>
      !isExemptFromLease(pod) && writtenClaims(pod, primary).length > 0;
    // The standby may rely on the leases only once every writer here has a deadline that follows them.
    if (results.every(({ ok: isArmed }) => isArmed) && !pods.some(isMissed))
      leasesOf(namespace, primary).armed = automaticFailoverOf(primary)!.version;
  }

  /** Asks all zones, since any of them may become a voter. Resolves once a majority has granted, or all have responded. */
  function request(namespace: string, action: 'renew' | 'extend'): Promise<void> {
    const primary = primaryOf(records, namespace);
    if (!failsOverAutomatically(primary) || primary.zone !== ownZone(records))
      return Promise.resolve();
    // A forced move waits for these leases to expire.
    if (phaseOf(primary) === 'forced') return Promise.resolve();
    // A zone that stays without a quorum for longer than a restart takes is lost, and its writers give way.
    if (quorumMs !== undefined && sinceBootMs() - quorumMs > EXTENDED_WRITER_LEASE_MS)
      return Promise.resolve();
    const known = leasesOf(namespace, primary);
    const ttlMs = action === 'renew' ? WRITER_LEASE_MS : EXTENDED_WRITER_LEASE_MS;
    // Counted from before the request, because each zone starts its lease later than that.
    const untilMs = killTimeOf(ttlMs, sinceBootMs());
    // An extension of an earlier run may end only once no pod has a deadline that relies on it.
    const mayRelease = action === 'renew' && known.armed === automaticFailoverOf(primary)!.version;
    return new Promise((resolve) => {
      const asked = Object.keys(charterOf(records)!.zones).map(async (zone) => {
        const release = mayRelease ? known.extensions.get(zone) : undefined;
        const { takeover } = known;
        const sent = { action, namespace, peer, takeover, release };
        const response = await deps.askWriterLease(zone, sent);
        if (response.type !== 'granted') return;
        known.extensions.set(zone, response.extension);
        // A renewal never shortens an extension that the same zone has granted.
        known.killAtMsByZone.set(
          zone,
          Math.max(untilMs, known.killAtMsByZone.get(zone) ?? -Infinity),
        );
        if (leases.get(namespace) === known && quorumKillAtMs(namespace, primary) >= untilMs)
          resolve();
      });
      void Promise.all(asked).then(() => resolve());
    });
  }
  const requestWithin = (namespace: string, action: 'renew' | 'extend'): Promise<void> =>
    Promise.race([request(namespace, action), wait(clock, LEASE_TIMEOUT_MS)]);

  const renewAll = async (): Promise<number | undefined> => {
    const namespaces = namespacesHere();
    for (const known of leases.keys()) if (!namespaces.includes(known)) leases.delete(known);
    if (namespaces.length === 0) return undefined;
    if ((await store.barrier(BARRIER_TIMEOUT_MS)).ok) quorumMs = sinceBootMs();
    if (quorumMs === undefined) return RETRY_MS;
    await Promise.all(
      namespaces.map(async (namespace) => {
        await requestWithin(namespace, 'renew');
        await armAll(namespace);
      }),
    );
    const fenced = namespaces.filter((one) => {
      const primary = primaryOf(records, one);
      return failsOverAutomatically(primary) && primary.zone === ownZone(records);
    });
    if (fenced.length === 0) return undefined;
    return fenced.every((one) => proof(one).isLeaseHeld) ? RENEW_INTERVAL_MS : RETRY_MS;
  };

  const proof: ZoneFence['proof'] = (namespace) => {
    const primary = primaryOf(records, namespace);
    return primary === undefined
      ? { fence: undefined, isLeaseHeld: false }
      : { fence: leasesOf(namespace, primary).armed, isLeaseHeld: isHeld(namespace, primary) };
  };

  const loop = spawnLoop(deps.spawn, 'writer-leases', {
    watch: ({ wake }) => [
      charterRecord.watch(store, wake),
      objects.view.watch(['PersistentVolume'], ({ key }) => {
        const volume = objects.view.get('PersistentVolume', '', key.name);
        if (volume !== undefined && nodeOfGeoVolume(volume) === node) wake();
      }),
    ],
    step: renewAll,
  });
  const stop = (): void => {
    isRetired = true;
    loop.stop();
  };

  return {
    governs,
    proof,
    stop,
    guard: async (pod) => {
      const namespace = pod.metadata.namespace;
      if (!proof(namespace).isLeaseHeld) await requestWithin(namespace, 'renew');
      const endedIn = endingZoneOf(pod);
      if (endedIn !== undefined)
        return failed(
          new SkeinError(
            'conflict',
            `its volume has outdated data: zone ${endedIn} took it over, and has deleted it since`,
          ),
        );
      const primary = primaryOf(records, namespace);
      const [claim] = primary === undefined ? [] : writtenClaims(pod, primary);
      const why = claim === undefined ? undefined : writeRefusal(records, primary!);
      if (why !== undefined)
        return failed(new SkeinError('conflict', `persistentvolumeclaim "${claim}" ${why}`));
      return isRetired ? failed(new SkeinError('stopped', 'this peer is stopping')) : arm(pod);
    },
    leftMs: (pod) => {
      const namespace = pod.metadata.namespace;
      const primary = primaryOf(records, namespace);
      return !failsOverAutomatically(primary) || writtenClaims(pod, primary).length === 0
        ? Infinity
        : Math.max(0, quorumKillAtMs(namespace, primary) - sinceBootMs());
    },
    depart: async () => {
      stop();
      if (quorumMs === undefined) return;
      await Promise.all(
        namespacesHere().map(async (namespace) => {
          await requestWithin(namespace, 'extend');
          await Promise.all(podsIn(namespace).filter(isExemptFromLease).map(arm));
        }),
      );
    },
  };
}
