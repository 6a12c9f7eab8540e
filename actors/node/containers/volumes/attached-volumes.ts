// Tracks the volumes that are attached to this machine, and the pods that use them.
//
//   pod needs it --> recorded --> attached --> opened for the pod
//   pod ends --> closed --> no pod left? --> detached --> record deleted

import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type {
  RequestedVolume,
  AttachedPath,
  AttachedVolume,
  VolumeAttacher,
  VolumeUser,
} from '../../../objects/storage/volume-attacher.ts';
import type { MachineRecords } from '../machine-records.ts';

/** The durable record of a volume, from before it is attached until it has been detached. */
export interface AttachmentRecord extends AttachedVolume {
  readonly bringer: string;
  readonly users: readonly VolumeUser[];
}

/** A volume for which this machine has an attacher. */
export interface AttachmentPlan {
  readonly type: 'brought';
  readonly bringer: string;
  readonly volume: AttachedVolume;
  readonly asked: RequestedVolume;
}

export interface AttachedVolumes {
  /** Undefined if no attacher here handles such volumes. Errors are shown in a FailedMount event. */
  readonly planFor: (asked: RequestedVolume) => Result<AttachmentPlan> | undefined;
  /** Idempotent, and called before each container start. Work that this run of the peer has done is not repeated. */
  readonly open: (plan: AttachmentPlan) => Promise<Result<AttachedPath>>;
  /** The pod runs, and its claim may have changed. Opens the volume if this run of the peer has not done so. */
  readonly refresh: (plan: AttachmentPlan) => Promise<Result<void>>;
  /** Releases the pod's volumes. Idempotent, and must be repeated after a failure. */
  readonly release: (podUid: string) => Promise<Result<void>>;
  /** The uids of pods that have attached volumes. */
  readonly pods: () => Promise<Result<readonly string[]>>;
  /** Called when the peer stops. Pods keep their volumes. */
  readonly close: () => void;
}

const isUser =
  (one: VolumeUser) =>
  (other: VolumeUser): boolean =>
    one.podUid === other.podUid && one.name === other.name;

const userOf = ({ asked }: AttachmentPlan): VolumeUser => ({
  podUid: asked.pod.metadata.uid,
  name: asked.name,
});

const sameDetails = (a: AttachedVolume['details'], b: AttachedVolume['details']): boolean =>
  Object.keys({ ...a, ...b }).every((key) => a[key] === b[key]);

export function createAttachedVolumes(
  bringers: readonly VolumeAttacher[],
  records: MachineRecords<AttachmentRecord>,
): AttachedVolumes {
  let reading: Promise<Result<Map<string, AttachmentRecord>>> | undefined;
  let writing: Promise<unknown> = Promise.resolve();
  /** Serialises the work for each volume. */
  const turns = new Map<string, Promise<unknown>>();
  /** The mounts that this run of the peer has made or verified: by volume, and by volume and pod. */
  const placed = new Map<string, AttachedPath>();
  const opened = new Map<string, Map<string, AttachedPath>>();

  /** A failure is not cached: the next call reads again. */
  const all = async (): Promise<Result<Map<string, AttachmentRecord>>> => {
    reading ??= records
      .read()
      .then((read) => (read.ok ? ok(new Map(read.value.map((one) => [one.id, one]))) : read));
    const known = await reading;
    if (!known.ok) reading = undefined;
    return known;
  };
  const write = (known: ReadonlyMap<string, AttachmentRecord>): Promise<Result<void>> => {
    const written = writing.then(() => records.write([...known.values()]));
    writing = written.catch(() => undefined);
    return written;
  };
  const inTurn = <T>(id: string, act: () => Promise<Result<T>>): Promise<Result<T>> => {
    const done = (turns.get(id) ?? Promise.resolve()).then(act);
    const turn = done
      .catch(() => undefined)
      .then(() => {
        if (turns.get(id) === turn) turns.delete(id);
      });
    turns.set(id, turn);
    return done;
  };

  const attacherOf = (name: string): Result<VolumeAttacher> => {
    const found = bringers.find((one) => one.name === name);
    if (found !== undefined) return ok(found);
    const why = `this peer cannot detach volumes of type ${name}: restart it with the options that it had before`;
    return failed(new SkeinError('unsupported', why));
  };

  /** Removes this user from the volume. A volume without users is detached and its record deleted. */
  const without = async (
    known: Map<string, AttachmentRecord>,
    record: AttachmentRecord,
    leaving: readonly VolumeUser[],
  ): Promise<Result<void>> => {
    const attacher = attacherOf(record.bringer);
    if (!attacher.ok) return attacher;
    for (const user of leaving) {
      opened.get(record.id)?.delete(`${user.podUid}/${user.name}`);
      const closed = (await attacher.value.perPod?.close(record, user)) ?? ok(undefined);
      if (!closed.ok) return closed;
    }
    const users = record.users.filter((user) => !leaving.some(isUser(user)));
    if (users.length === 0) {
      placed.delete(record.id);
      opened.delete(record.id);
      const taken = await attacher.value.takeAway(record);
      // The last users stay in the record until the volume is detached, so that the release is retried.
      if (!taken.ok) return taken;
      known.delete(record.id);
    } else known.set(record.id, { ...record, users });
    return write(known);
  };

  /** The attachment is recorded before any work is done, so that all of the work can be undone. */
  const noted = async (
    known: Map<string, AttachmentRecord>,
    { bringer: attacher, volume }: AttachmentPlan,
    user: VolumeUser,
  ): Promise<Result<void>> => {
    const before = known.get(volume.id);
    // A volume that is already attached and recorded for this pod is left unchanged.
    if (placed.has(volume.id) && before?.users.some(isUser(user)) === true) return ok(undefined);
    if (before !== undefined && !sameDetails(before.details, volume.details)) {
      if (before.users.some(({ podUid }) => podUid !== user.podUid)) {
        const why = 'this volume is still being detached from an earlier pod on this node';
        return failed(new SkeinError('conflict', why));
      }
      const gone = await without(known, before, before.users);
      if (!gone.ok) return gone;
    }
    const users = known.get(volume.id)?.users ?? [];
    if (users.some(isUser(user))) return ok(undefined);
    const { id, details } = volume;
    known.set(id, { id, details, bringer: attacher, users: [...users, user] });
    return write(known);
  };

  const open = async ({ bringer: name, volume, asked }: AttachmentPlan, user: VolumeUser) => {
    const attacher = attacherOf(name);
    if (!attacher.ok) return attacher;
    const { perPod } = attacher.value;
    let attachedPath = placed.get(volume.id);
    if (attachedPath === undefined) {
      const attached = await attacher.value.attach(volume, asked);
      if (!attached.ok) return attached;
      attachedPath = attached.value;
      placed.set(volume.id, attachedPath);
    }
    if (perPod === undefined) return ok(attachedPath);
    const mine = opened.getOrInsertComputed(volume.id, () => new Map<string, AttachedPath>());
    const key = `${user.podUid}/${user.name}`;
    const known = mine.get(key);
    if (known !== undefined) return ok(known);
    const own = await perPod.open(volume, asked);
    if (own.ok) mine.set(key, own.value);
    return own;
  };

  const openFor = async (plan: AttachmentPlan): Promise<Result<AttachedPath>> => {
    const known = await all();
    if (!known.ok) return known;
    const user = userOf(plan);
    const written = await noted(known.value, plan, user);
    return written.ok ? open(plan, user) : written;
  };

  return {
    planFor: (asked) => {
      for (const attacher of bringers) {
        const volume = attacher.volumeFor(asked);
        if (volume === undefined) continue;
        if (!volume.ok) return volume;
        return ok({ type: 'brought', bringer: attacher.name, volume: volume.value, asked });
      }
      return undefined;
    },
    open: (plan) => inTurn(plan.volume.id, () => openFor(plan)),
    refresh: (plan) =>
      inTurn(plan.volume.id, async (): Promise<Result<void>> => {
        const attachedPath = await openFor(plan);
        if (!attachedPath.ok) return attachedPath;
        const attacher = attacherOf(plan.bringer);
        if (!attacher.ok) return attacher;
        const { perPod } = attacher.value;
        const done = await perPod?.refresh?.(plan.volume, plan.asked, attachedPath.value);
        return done ?? ok(undefined);
      }),
    release: async (podUid) => {
      const known = await all();
      if (!known.ok) return known;
      const isLeaving = (user: VolumeUser): boolean => user.podUid === podUid;
      const ids = [...known.value.values()]
        .filter(({ users }) => users.some(isLeaving))
        .map(({ id }) => id);
      // Concurrently, so that a hanging volume does not block the release of the others.
      const outcomes = await Promise.all(
        ids.map((id) =>
          inTurn(id, async () => {
            const record = known.value.get(id);
            const leaving = record?.users.filter(isLeaving) ?? [];
            if (record === undefined || leaving.length === 0) return ok(undefined);
            return without(known.value, record, leaving);
          }),
        ),
      );
      return outcomes.find((outcome) => !outcome.ok) ?? ok(undefined);
    },
    pods: async () => {
      const known = await all();
      if (!known.ok) return known;
      const users = [...known.value.values()].flatMap((record) => record.users);
      return ok([...new Set(users.map(({ podUid }) => podUid))]);
    },
    close: () => {
      for (const attacher of bringers) attacher.close?.();
    },
  };
}
