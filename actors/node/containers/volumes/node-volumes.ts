// Manages the volumes of all pods on this node: sets them up, updates their files while pods run, and releases them.
//
//   prepare --> plan each volume (pure) --> disk
//   a ConfigMap, Secret, label, token or certificate changes --> plan again --> all files replaced at once

import type { Volume } from 'kubernetes-types/core/v1.d.ts';
import { ok, wait } from '../../../../runtime/index.ts';
import type { Clock, Logger, Random, Result } from '../../../../runtime/index.ts';
import type { AccountTokens } from '../../../objects/pki/account-claims.ts';
import { isStaticUid } from '../../../kinds/pod/mirror-pod.ts';
import type { ObjectChange, ObjectView } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { imageSourceOf } from '../../../kinds/pod/pod-images.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { claimNameOf, claimNamesOf } from '../../../objects/storage/volume-claims.ts';
import { fileReferences, refersTo } from '../pod/pod-references.ts';
import { containersOf } from '../pod/pod-state.ts';
import type { PodVolumes, VolumeUsage } from './pod-volumes.ts';
import type { AttachedVolumes } from './attached-volumes.ts';
import { containerMounts } from './container-mounts.ts';
import {
  findMounted,
  refreshFiles,
  refusePendingRestore,
  setUpVolume,
  volumesInPlace,
} from './pod-volume-setup.ts';
import type { HeldPod, VolumeWork } from './pod-volume-setup.ts';
import { createPodCertificates, type Signers } from './pod-certificates.ts';
import { createPodTokens } from './pod-tokens.ts';
import type { VolumeDisk } from './volume-disk.ts';
import { planVolume } from './volume-plan.ts';

export interface NodeVolumesOptions {
  readonly nodeName: string;
  readonly hostIP: () => string;
  readonly objects: Pick<ObjectView, 'get' | 'getByUid' | 'list' | 'podsOnNode' | 'watch'>;
  readonly disk: VolumeDisk;
  /** Absent where volumes are only directories of this machine. */
  readonly attached?: AttachedVolumes;
  readonly signToken: AccountTokens['sign'];
  readonly isAgeing?: AccountTokens['isAgeing'];
  /** Absent if this peer cannot generate keys for pod certificates. */
  readonly signers?: Signers;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

export interface NodeVolumes extends PodVolumes {
  /** The directories of claims that pods on this node use. */
  readonly claimsInUse: () => readonly {
    readonly namespace: string;
    readonly claim: string;
    readonly path: string;
  }[];
  /** Whether a pod on this node may use the claim, or has used it and has not surely ended. `besides` is the uid of a pod to ignore. */
  readonly isClaimUsed: (namespace: string, name: string, besides?: string) => Promise<boolean>;
  /** As `isClaimUsed`, for one PersistentVolume. Pods that wait for a later claim of the name, or use it, do not count. */
  readonly isVolumeMounted: (volume: Stored<'PersistentVolume'>) => Promise<boolean>;
  /** Where a pod's volume has its files on this machine; undefined for a device, and while it is not mounted. */
  readonly findPath: (podUid: string, volume: string) => Promise<string | undefined>;
  /** Stops following the store; pods keep their present files. */
  readonly close: () => Promise<void>;
}

/** This ConfigMap changes when the cluster's CA is rotated, and all tokens must then be signed again. */
const ROOT_CERTIFICATES = 'kube-root-ca.crt';
/** A failed update is tried again after this time. */
const RETRY_MS = 10_000;
/** How often a volume is refreshed if its CSI driver requires periodic republishing. */
const REFRESH_INTERVAL_MS = 60_000;
/**
 * How long a stopping peer waits for volume operations. Its pods keep running, but should not be without a peer for
 * long.
 */
const SHUTDOWN_TIMEOUT_MS = 2_000;
/** Node's timers are limited to 24 days; tokens are renewed sooner. */
const LONGEST_WAIT_MS = 24 * 3_600_000;

/** Whether the pod may have the PersistentVolume mounted through the claim. */
function mayHaveMounted(
  pod: Stored<'Pod'>,
  one: HeldPod | undefined,
  { claim, volume }: { readonly claim: string; readonly volume: string },
): boolean {
  const names = (pod.spec?.volumes ?? [])
    .filter((source) => claimNameOf(pod, source) === claim)
    .map(({ name }) => name);
  const mounted = names.flatMap((name) => one?.volumes.get(name)?.persistentVolume ?? []);
  if (mounted.length > 0) return mounted.includes(volume);
  // An earlier run of this peer may have set it up.
  const {
    phase = 'Pending',
    initContainerStatuses = [],
    containerStatuses = [],
  } = pod.status ?? {};
  const hasStarted = [...initContainerStatuses, ...containerStatuses].some(
    ({ containerID = '' }) => containerID !== '',
  );
  return phase !== 'Pending' || hasStarted || names.some((name) => one?.found.has(name) === true);
}

export function createNodeVolumes(options: NodeVolumesOptions): NodeVolumes {
  const { nodeName, hostIP, objects, disk, attached, clock } = options;
  const held = new Map<string, HeldPod>();
  let isClosed = false;
  /** Pods from an earlier run of this peer, until they are found in the store or released. */
  const left = Promise.all([disk.pods(), attached?.pods()]).then(
    (found) => new Set(found.flatMap((pods) => (pods?.ok === true ? pods.value : []))),
  );
  const usersOf = (namespace: string, claim: string): readonly Stored<'Pod'>[] =>
    [
      ...objects.podsOnNode(nodeName).filter((pod) => !isPodTerminal(pod)),
      ...[...held.values()].map(({ pod }) => pod),
    ].filter((pod) => pod.metadata.namespace === namespace && claimNamesOf(pod).includes(claim));
  const work: VolumeWork = { ...options, usersOf };
  /** If a leftover pod is no longer in the store, its claims are unknown. Static pods have no claims. */
  const hasUnknownPods = async (): Promise<boolean> =>
    [...(await left)].some((uid) => !isStaticUid(uid));

  const hold = (pod: Stored<'Pod'>): HeldPod => {
    const uid = pod.metadata.uid;
    const one = held.get(uid) ?? newlyHeld(pod, options);
    one.pod = pod;
    held.set(uid, one);
    void left.then((uids) => uids.delete(uid));
    return one;
  };
  const renewLater = (one: HeldPod, isWell: boolean): void => {
    one.timer?.cancel();
    const isRenewed = [...volumesInPlace(one).values()].some((volume) => volume.isRenewed === true);
    const atMs = Math.min(
      one.tokens.renewAtMs() ?? Infinity,
      one.certificates.renewAtMs() ?? Infinity,
    );
    const dueMs = Math.min(atMs - clock.wallMs(), isRenewed ? REFRESH_INTERVAL_MS : Infinity);
    if (one.isReleased || (isWell && dueMs === Infinity)) return;
    const waitMs = isWell ? Math.max(0, dueMs) : RETRY_MS;
    one.timer = clock.setTimer(Math.min(waitMs, LONGEST_WAIT_MS), () => refreshSoon(one));
  };
  const refreshSoon = (one: HeldPod): void =>
    void inTurn(one, async () => {
      if (!one.isReleased) renewLater(one, await refreshFiles(work, one));
    });
  const release = async (podUid: string): Promise<Result<void>> => {
    const one = held.get(podUid);
    if (one !== undefined) await end(one);
    // Mounts inside a volume are removed before the volume itself.
    const removed = await disk.remove(podUid);
    if (!removed.ok) return removed;
    // The local directories are free now, even if a server or driver does not release its volumes.
    (await left).delete(podUid);
    const released = (await attached?.release(podUid)) ?? removed;
    if (released.ok) held.delete(podUid);
    return released;
  };
  /** The Pod object may remain for a long time, so nothing else would retry a failed release. */
  const releaseEnded = async (one: HeldPod): Promise<void> => {
    const uid = one.pod.metadata.uid;
    const released = await release(uid);
    if (released.ok || isClosed || held.get(uid) !== one) return;
    one.timer?.cancel();
    one.timer = clock.setTimer(RETRY_MS, () => void releaseEnded(one));
  };
  const storedPod = (uid: string): Stored<'Pod'> | undefined =>
    objects.podsOnNode(nodeName).find(({ metadata }) => metadata.uid === uid);
  const meetAgain = async (seen: Stored<'Pod'>): Promise<void> => {
    const uid = seen.metadata.uid;
    if (!(await left).has(uid) || held.has(uid)) return;
    // The pod may have changed while the disk was read.
    const pod = storedPod(uid) ?? seen;
    const one = hold(pod);
    if (hasEnded(pod)) await releaseEnded(one);
    else refreshSoon(one);
  };
  const podChanged = ({ object, previous }: ObjectChange<'Pod'>): void => {
    if (object === undefined || object.spec?.nodeName !== nodeName) return;
    const one = held.get(object.metadata.uid);
    if (one === undefined) return void meetAgain(object);
    one.pod = object;
    if (hasEnded(object)) return void releaseEnded(one);
    if (changesDownwardFiles(object, previous)) refreshSoon(one);
  };
  const changed = (change: ObjectChange): void => {
    const { kind, key } = change;
    if (kind === 'Pod') return podChanged(change as ObjectChange<'Pod'>);
    const isClaim = kind === 'PersistentVolumeClaim';
    for (const one of held.values()) {
      const isNear = one.pod.metadata.namespace === key.namespace;
      const isMeant = isClaim
        ? isNear &&
          attached !== undefined &&
          volumesInPlace(one).size > 0 &&
          claimNamesOf(one.pod).includes(key.name)
        : (isNear && key.name === ROOT_CERTIFICATES) || refersTo(one.pod, key, fileReferences);
      if (isMeant) refreshSoon(one);
    }
  };
  for (const pod of objects.podsOnNode(nodeName)) void meetAgain(pod);
  const stopWatching = objects.watch(
    [
      'Pod',
      'ConfigMap',
      'Secret',
      'PersistentVolumeClaim',
      'ClusterTrustBundle',
      'PodCertificateRequest',
    ],
    changed,
  );

  return {
    prepare: (pod) => {
      const one = hold(pod);
      return inTurn(one, async () => {
        for (const volume of pod.spec?.volumes ?? []) {
          // Image volumes are not set up here: they are pulled and mounted for each container that uses them.
          if (imageSourceOf(volume) !== undefined) continue;
          const done = await setUpVolume(work, one, volume);
          if (!done.ok && isNeeded(pod, volume)) return done;
        }
        renewLater(one, true);
        return refusePendingRestore(pod, objects);
      });
    },
    mountsOf: (pod, container, sandbox) => {
      const one = hold(pod);
      const { user } = sandbox;
      const context = { nodeName, hostIP: hostIP(), sandbox, objects };
      return inTurn(one, async () => {
        if (user !== undefined && one.volumes.size > 0) {
          const given = await disk.giveTo(pod.metadata.uid, user);
          if (!given.ok) return given;
        }
        return containerMounts(pod, container, {
          disk,
          volumes: one.volumes,
          user,
          context,
        });
      });
    },
    release,
    usage: async (pod) => {
      const used: VolumeUsage[] = [];
      for (const volume of pod.spec?.volumes ?? []) {
        if (volume.emptyDir === undefined) continue;
        const plan = planVolume(pod, volume, work);
        if (!plan.ok || plan.value.type !== 'empty' || plan.value.isMemory) continue;
        const found = await disk.usage(pod.metadata.uid, volume.name);
        if (!found.ok) return found;
        const { sizeLimitBytes } = plan.value;
        used.push({ name: volume.name, ...found.value, sizeLimitBytes });
      }
      return ok(used);
    },
    pods: async () => {
      const own = await disk.pods();
      const others = await attached?.pods();
      return own.ok && others?.ok === true
        ? ok([...new Set([...own.value, ...others.value])])
        : own;
    },
    isClaimUsed: async (namespace, name, besides) =>
      (await hasUnknownPods()) ||
      usersOf(namespace, name).some(({ metadata }) => metadata.uid !== besides),
    isVolumeMounted: async ({ metadata: { name: volume }, spec }) => {
      const { namespace = '', name: claim = '' } = spec?.claimRef ?? {};
      const mayUse = (pod: Stored<'Pod'>): boolean =>
        mayHaveMounted(pod, held.get(pod.metadata.uid), { claim, volume });
      return (await hasUnknownPods()) || usersOf(namespace, claim).some(mayUse);
    },
    claimsInUse: () =>
      [...held.values()].flatMap((one) =>
        (one.pod.spec?.volumes ?? []).flatMap(({ name, persistentVolumeClaim }) => {
          const ready = one.volumes.get(name) ?? one.found.get(name);
          if (persistentVolumeClaim === undefined || ready === undefined) return [];
          const { namespace } = one.pod.metadata;
          const { claimName: claim } = persistentVolumeClaim;
          return ready.isDevice === true ? [] : [{ namespace, claim, path: ready.path }];
        }),
      ),
    findPath: async (podUid, name) => {
      const one = held.get(podUid);
      // After a restart of the peer, a pod is held only if it has files of its own.
      const pod = one?.pod ?? storedPod(podUid);
      const volume = one?.volumes.get(name) ?? (pod && (await findMounted(work, pod, name)));
      return volume?.isDevice === true ? undefined : volume?.path;
    },
    close: async () => {
      isClosed = true;
      stopWatching();
      const ended = Promise.all([...held.values()].map(end));
      // A storage server or CSI driver may not answer for minutes. The next run of the peer resumes the work on those
      // volumes.
      await Promise.race([ended, wait(clock, SHUTDOWN_TIMEOUT_MS)]);
      attached?.close();
      await disk.close();
    },
  };
}

const newlyHeld = (pod: Stored<'Pod'>, options: NodeVolumesOptions): HeldPod => ({
  pod,
  tokens: createPodTokens({ ...options, sign: options.signToken }),
  certificates: createPodCertificates(options),
  volumes: new Map(),
  found: new Map(),
  turn: Promise.resolve(),
  timer: undefined,
  isReleased: false,
});

/** As in the kubelet, a missing Secret or ConfigMap does not matter while no container mounts its volume. */
const isNeeded = (pod: Stored<'Pod'>, { name, secret, configMap }: Volume): boolean =>
  (secret ?? configMap) === undefined ||
  containersOf(pod).some(
    ({ spec }) => spec.volumeMounts?.some((mount) => mount.name === name) === true,
  );

function inTurn<T>(one: HeldPod, act: () => Promise<T>): Promise<T> {
  const done = one.turn.then(act);
  one.turn = done.catch(() => undefined);
  return done;
}

async function end(one: HeldPod): Promise<void> {
  one.isReleased = true;
  one.timer?.cancel();
  await one.turn;
}

/** Whether the pod has terminated. Its Pod object may stay for a long time, but its secret files are deleted. */
const hasEnded = (pod: Stored<'Pod'>): boolean =>
  isPodTerminal(pod) &&
  (pod.status?.containerStatuses ?? []).every(({ state }) => state?.running === undefined);

/** Whether files of the downward API would change. */
const changesDownwardFiles = (pod: Stored<'Pod'>, previous: Stored<'Pod'> | undefined): boolean => {
  const fingerprint = ({ metadata, spec }: Stored<'Pod'>): string =>
    JSON.stringify([
      metadata.labels,
      metadata.annotations,
      spec?.containers.map(({ resources }) => resources),
    ]);
  return previous === undefined || fingerprint(pod) !== fingerprint(previous);
};
