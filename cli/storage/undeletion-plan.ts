// Decides which copy `skein volumes undelete` takes, when it can choose, and which claim it creates. Pure.

import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.d.ts';
import { CLAIM_ZONES } from '../../actors/index.ts';
import { refused } from '../shell/failure.ts';
import { claimOfCopy, copyText, copyWithId, isCopyOf } from './deleted-volumes.ts';
import type { Copy, Trash } from './deleted-volumes.ts';

export interface UndeleteOptions {
  readonly namespace: string;
  /** The name of the deleted claim. */
  readonly claim: string;
  /** The name of the new claim. */
  readonly name: string;
  /** The id of the copy that the user has chosen. */
  readonly id: string | undefined;
  readonly timeoutMs: number;
}

export const begunCopy = (
  { copies }: Pick<Trash, 'copies'>,
  { namespace, name }: UndeleteOptions,
): Copy | undefined => copies.find(({ status }) => status.undeletingAs === `${namespace}/${name}`);

function noCopyText(
  { copies, unknown }: Pick<Trash, 'copies' | 'unknown'>,
  { namespace, claim }: UndeleteOptions,
): string {
  if (unknown.length > 0)
    return `The trash has no known copy of claim ${namespace}/${claim}. Repeat this command once all copies are known, and before you deploy again.`;
  const namesake = copies.find(({ status }) => status.origin?.claim === claim);
  const hint =
    namesake === undefined
      ? '`skein volumes trash` lists what it has'
      : `It has ${claimOfCopy(namesake)}: add -n ${namesake.status.origin?.namespace}`;
  return `The trash has no copy of claim ${namespace}/${claim}. ${hint}.`;
}

/** The copy that an earlier run has begun with, else the user's choice, else the newest. Throws if there is none. */
export function chooseCopy(
  trash: Pick<Trash, 'copies' | 'unknown'>,
  options: UndeleteOptions,
): Copy {
  const { namespace, claim, name, id } = options;
  const begun = begunCopy(trash, options);
  if (begun !== undefined && (id ?? begun.status.id) !== begun.status.id)
    throw refused(
      `Claim ${namespace}/${name} is being undeleted from copy ${begun.status.id}. Finish that without --copy, or give the other copy another name with --as NAME.`,
    );
  if (begun !== undefined) return begun;
  if (id !== undefined) return copyWithId(trash, id);
  const newest = trash.copies.find((copy) => isCopyOf(copy, namespace, claim));
  if (newest === undefined) throw refused(noCopyText(trash, options));
  // An unknown copy may be a later state of this volume, or the volume that this one has replaced.
  if (trash.unknown.length > 0)
    throw refused(
      `The newest known data is ${copyText(newest)}, but a machine or zone whose copies are unknown may have the data that you want. Retry once they are known, or add --copy ${newest.status.id}.`,
    );
  return newest;
}

/** Why it is too early to choose a copy: the newest may be on its way, or a standby still has the claim's name. */
export function whyUnsettled(
  { pending, unknown }: Pick<Trash, 'pending' | 'unknown'>,
  { namespace, claim, name, id }: UndeleteOptions,
): string | undefined {
  if (id !== undefined) return undefined;
  // A standby stays while its primary is unreachable.
  const awaited = pending.find(({ claim: of, isStandby }) =>
    isStandby
      ? of === `${namespace}/${name}` && unknown.length === 0
      : [`${namespace}/${claim}`, ''].includes(of),
  );
  return (
    awaited &&
    `the volume of ${awaited.claim || 'a deleted claim'} on ${awaited.node} is not in the trash yet; --copy ID takes a copy that is`
  );
}

/** Under another name, the claim gets no labels or annotations, so that no Compose project takes it for its own. */
export function undeletedClaim(
  copies: readonly Copy[],
  { status }: Copy,
  { namespace, name }: Pick<UndeleteOptions, 'namespace' | 'name'>,
): PersistentVolumeClaim {
  // The node of a standby may never have seen the claim.
  const [details] = [status, ...copies.map((copy) => copy.status)].flatMap(({ volume, origin }) =>
    volume === status.volume && origin?.claim === name ? (origin.details ?? []) : [],
  );
  const { labels = {}, annotations = {} } = details ?? {};
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name, labels, annotations: { ...annotations } },
    spec: {
      accessModes: status.origin?.accessModes ?? ['ReadWriteOnce'],
      storageClassName: status.storageClassName,
      resources: { requests: { storage: status.size } },
    },
  };
}

/** Whether `undelete` has created the claim for this volume. Somebody else may have created a claim of its name. */
export const isWaitingFor = (
  { metadata, spec }: PersistentVolumeClaim,
  { volume, zones }: { readonly volume: string; readonly zones: readonly string[] },
): boolean =>
  spec?.volumeName === undefined
    ? metadata?.annotations?.[CLAIM_ZONES] === zones.join()
    : spec.volumeName === volume;
