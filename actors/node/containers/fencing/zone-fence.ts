// Fencing between zones: holds the writer leases for this node's geo-replicated volumes, and sets their pods' deadlines.
//
//   automatic failover is off     the pods have no deadline
//   it is on                      they are killed before the leases at a majority of voting zones can have expired
//   another zone has taken over   they are killed at once

import type { Store } from '../../../../consensus/index.ts';
import { createReconcileLoop, failed, SkeinError, wait } from '../../../../runtime/index.ts';
import type { Clock, Logger, Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { isExemptFromLease } from '../../../kinds/pod/single-writer.ts';
import { charterKey, charterOf, ownZone } from '../../../objects/federation/charter.ts';
import type { Writers } from '../../../objects/federation/charter.ts';
import { isQuorum } from '../../../objects/federation/quorum.ts';
import {
  EXTENDED_WRITER_LEASE_MS,
  WRITER_LEASE_MS,
  type AskWriterLease,
} from '../../../objects/federation/writer-leases.ts';
import { writeRefusal, writersOf, writtenClaims } from '../../../objects/federation/writers.ts';
import { isGeoVolume, nodeOfGeoVolume } from '../../../objects/storage/geo-volumes.ts';
import { localVolumesOf } from '../../../objects/storage/local-claims.ts';
import { watchAlways } from '../../../objects/store/resumable-watch.ts';
import { setDeadline, uidOf, type FenceArgs, type ZoneDeadlines } from './writer-deadlines.ts';
import { heldLease } from './writer-lease.ts';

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
  readonly log: Logger;
}

interface Leases {
  /** The takeover under which they were granted. */
  readonly takeover: number;
  /** By granting zone: when the writers must be dead, by `sinceBootMs`. */
  readonly killAtMs: Map<string, number>;
  /** By granting zone: the id of an extended lease from an earlier run of this peer. */
  readonly extensions: Map<string, number | undefined>;
  /** The version of the charter's `fence` under which all writers were last given deadlines. */
  armed?: number | undefined;
}

const STOP_WITHIN_MS = heldLease({ id: 0, ttlMs: WRITER_LEASE_MS }, '', 0).stopWithinMs;
const NOW = { killAtMs: 0, stopWithinMs: 0 };

export function createZoneFence(deps: ZoneFenceDependencies): ZoneFence {
  const { store, objects, node, peer, sinceBootMs, clock, log } = deps;
  const records = store.view;
  const leases = new Map<string, Leases>();
  /** When this run of the peer last had a current view of its zone's store. */
  let quorumMs: number | undefined;
  let isRetired = false;

  const governs = (pod: Pod): boolean => localVolumesOf(objects.view, pod).some(isGeoVolume);
  const namespacesHere = (): readonly string[] => [
    ...new Set(
      objects.view
        .list('PersistentVolume')
        .flatMap((one) => (nodeOfGeoVolume(one) === node && one.spec?.claimRef?.namespace) || []),
    ),
  ];
  const podsIn = (namespace: string): readonly Pod[] =>
    objects.view
      .podsOnNode(node)
      .filter((pod) => pod.metadata.namespace === namespace && !isPodTerminal(pod) && governs(pod));

  function leasesOf(namespace: string, writers: Writers): Leases {
    const takeover = writers.takeover?.version ?? 0;
    if (leases.get(namespace)?.takeover !== takeover)
      leases.set(namespace, { takeover, killAtMs: new Map(), extensions: new Map() });
    return leases.get(namespace)!;
  }

  /** The latest time for which a majority of voting zones has granted a lease. */
  function killAtMs(namespace: string, writers: Writers): number {
    const held = [...leasesOf(namespace, writers).killAtMs].sort(([, a], [, b]) => b - a);
    const last = held.find((_, at) =>
      isQuorum(charterOf(records)!, new Set(held.slice(0, at + 1).map(([zone]) => zone))),
    );
    return last?.[1] ?? -Infinity;
  }
  const isHeld = (namespace: string, writers: Writers): boolean =>
    sinceBootMs() < killAtMs(namespace, writers) - STOP_WITHIN_MS;

  /** Sets or lifts the pod's deadline, as the charter and the leases require now. */
  function arm(pod: Pod): Promise<Result<void>> {
    const namespace = pod.metadata.namespace;
    const writers = writersOf(records, namespace);
    const isWriter = writers !== undefined && writtenClaims(pod, writers).length > 0;
    if (isWriter && writers.zone !== ownZone(records)) return setDeadline(deps, NOW, pod);
    if (!isWriter || writers.fence === undefined)
      return deps.driver.setDeadline(uidOf(pod), undefined);
    if (isHeld(namespace, writers)) {
      const deadline = { killAtMs: killAtMs(namespace, writers), stopWithinMs: STOP_WITHIN_MS };
      return setDeadline(deps, deadline, pod);
    }
    const why = `namespace ${namespace} has singleWriters: move, and no majority of voting zones has confirmed that this zone may write its volumes`;
    return Promise.resolve(failed(new SkeinError('unavailable', why)));
  }

  async function armAll(namespace: string): Promise<void> {
    if (isRetired || quorumMs === undefined) return;
    const writers = writersOf(records, namespace);
    const pods = podsIn(namespace);
    // The node's own lease governs the deadlines of the other marked pods.
    const results = await Promise.all(pods.filter(isExemptFromLease).map(arm));
    if (writers?.fence === undefined || !isHeld(namespace, writers)) return;
    const isMissed = (pod: Pod): boolean =>
      !isExemptFromLease(pod) && writtenClaims(pod, writers).length > 0;
    if (results.every(({ ok: isArmed }) => isArmed) && !pods.some(isMissed))
      leasesOf(namespace, writers).armed = writers.fence.version;
  }

  /** Asks all zones, since any of them may become a voter. Resolves once a majority has granted, or all have responded. */
  function request(namespace: string, action: 'renew' | 'extend'): Promise<void> {
    const writers = writersOf(records, namespace);
    if (writers?.fence === undefined || writers.zone !== ownZone(records) || writers.move?.isForced)
      return Promise.resolve();
    // A zone that stays without a quorum for longer than a restart takes is lost, and its writers give way.
    if (sinceBootMs() - (quorumMs ?? Infinity) > EXTENDED_WRITER_LEASE_MS) return Promise.resolve();
    const known = leasesOf(namespace, writers);
    const ttlMs = action === 'renew' ? WRITER_LEASE_MS : EXTENDED_WRITER_LEASE_MS;
    const untilMs = heldLease({ id: 0, ttlMs }, '', sinceBootMs()).killAtMs;
    const mayRelease = action === 'renew' && known.armed === writers.fence.version;
    return new Promise((resolve) => {
      const asked = Object.keys(charterOf(records)!.zones).map(async (zone) => {
        const release = mayRelease ? known.extensions.get(zone) : undefined;
        const { takeover } = known;
        const sent = { action, namespace, peer, takeover, release };
        const response = await deps.askWriterLease(zone, sent);
        if (response.type !== 'granted') return;
        known.extensions.set(zone, response.extension);
        known.killAtMs.set(zone, Math.max(untilMs, known.killAtMs.get(zone) ?? -Infinity));
        if (leases.get(namespace) === known && killAtMs(namespace, writers) >= untilMs) resolve();
      });
      void Promise.all(asked).then(() => resolve());
    });
  }
  const requestWithin = (namespace: string, action: 'renew' | 'extend'): Promise<void> =>
    Promise.race([request(namespace, action), wait(clock, LEASE_TIMEOUT_MS)]);

  const loop = createReconcileLoop({ clock, log }, async () => {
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
      const writers = writersOf(records, one);
      return writers?.fence !== undefined && writers.zone === ownZone(records);
    });
    if (fenced.length === 0) return undefined;
    return fenced.every((one) => proof(one).isLeaseHeld) ? RENEW_INTERVAL_MS : RETRY_MS;
  });

  const proof: ZoneFence['proof'] = (namespace) => {
    const writers = writersOf(records, namespace);
    return writers === undefined
      ? { fence: undefined, isLeaseHeld: false }
      : { fence: leasesOf(namespace, writers).armed, isLeaseHeld: isHeld(namespace, writers) };
  };

  const stops = [
    watchAlways(store, charterKey, `${charterKey}\0`, { events: loop.wake, skipped: loop.wake }),
    objects.view.watch(['PersistentVolume'], ({ key }) => {
      const volume = objects.view.get('PersistentVolume', '', key.name);
      if (volume !== undefined && nodeOfGeoVolume(volume) === node) loop.wake();
    }),
    loop.stop,
  ];
  const stop = (): void => {
    isRetired = true;
    stops.forEach((one) => one());
  };
  loop.wake();

  return {
    governs,
    proof,
    stop,
    guard: async (pod) => {
      const namespace = pod.metadata.namespace;
      if (!proof(namespace).isLeaseHeld) await requestWithin(namespace, 'renew');
      const writers = writersOf(records, namespace);
      const [claim] = writers === undefined ? [] : writtenClaims(pod, writers);
      const why = claim === undefined ? undefined : writeRefusal(records, writers!);
      if (why !== undefined)
        return failed(new SkeinError('conflict', `persistentvolumeclaim "${claim}" ${why}`));
      return isRetired ? failed(new SkeinError('stopped', 'this peer is stopping')) : arm(pod);
    },
    leftMs: (pod) => {
      const namespace = pod.metadata.namespace;
      const writers = writersOf(records, namespace);
      return writers?.fence === undefined || writtenClaims(pod, writers).length === 0
        ? Infinity
        : Math.max(0, killAtMs(namespace, writers) - sinceBootMs());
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
