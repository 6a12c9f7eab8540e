// Finds the claims whose data a restore replaces, and refuses to leave a pod with restored and present data.

import { isRestorePending, isTemporary } from '../../actors/index.ts';
import type { OperationContext } from '../client/session.ts';
import { refused } from '../shell/failure.ts';
import { isPodActive, type NamedClaim } from '../storage/claim-pods.ts';
import { contextIn, otherZoneText } from '../storage/claim-zone.ts';
import type { StorageContext } from '../storage/storage-context.ts';
import { otherZoneOf } from '../storage/volume-reports.ts';
import { chainOf } from './claim-filling.ts';
import { claimsBeside, type PodOwner } from './claim-groups.ts';
import type { Replacement } from './claim-replacement.ts';
import { copyOf, type Backup } from './opened-backup.ts';

const OWN_ZONE = { isOfOwnZone: true } as const;

/** The claims of a namespace in one zone. */
interface ZoneClaims {
  readonly context: OperationContext;
  /** Those that have data now. */
  readonly present: readonly string[];
  /** Those of the restore whose volumes are, or will be, in this zone. */
  readonly restored: readonly string[];
}

export interface ClaimSurvey {
  readonly namespace: string;
  readonly zones: readonly ZoneClaims[];
  /** The claims in zones that do not respond or give no access. */
  readonly unreachable: readonly { readonly claim: string; readonly zone: string }[];
}

export async function surveyClaims(
  context: StorageContext,
  namespace: string,
  claims: readonly NamedClaim[],
): Promise<ClaimSurvey> {
  const byZone = new Map<string | undefined, readonly NamedClaim[]>();
  for (const claim of claims) {
    const zone = await otherZoneOf(context.client, namespace, claim.name);
    byZone.set(zone, [...(byZone.get(zone) ?? []), claim]);
  }
  const zones: ZoneClaims[] = [];
  const unreachable: ClaimSurvey['unreachable'][number][] = [];
  for (const [zone, inZone] of byZone) {
    const there = zone === undefined ? context : await contextIn(context, zone, namespace);
    if (there === undefined) {
      unreachable.push(...inZone.map(({ name }) => ({ claim: name, zone: zone! })));
      continue;
    }
    const present = (await there.client.api.persistentVolumeClaims(namespace).list(OWN_ZONE))
      .filter((claim) => claim.metadata.deletionTimestamp === undefined && !isRestorePending(claim))
      .map(({ metadata }) => metadata.name);
    zones.push({ context: there, present, restored: inZone.map(({ name }) => name) });
  }
  return { namespace, zones, unreachable };
}

/** The pods and workloads, also those that are stopped. */
async function listPodOwners(
  { client: { api } }: OperationContext,
  namespace: string,
): Promise<readonly PodOwner[]> {
  const [pods, ...workloads] = await Promise.all([
    api.pods(namespace).list(OWN_ZONE),
    api.deployments(namespace).list(OWN_ZONE),
    api.statefulSets(namespace).list(OWN_ZONE),
    api.daemonSets(namespace).list(OWN_ZONE),
    api.cronJobs(namespace).list(OWN_ZONE),
  ]);
  const users = pods.filter((pod) => isPodActive(pod) && !isTemporary(pod));
  return [...users, ...workloads.flat()];
}

/**
 * A database does not start from the files of two different moments, or loses rows. Unless `changesPresent`, only claims
 * without data are written. Resolves with whether a pod has several of the written claims.
 */
export async function refuseMix(
  { namespace, zones }: ClaimSurvey,
  backup: Backup,
  changesPresent: boolean,
): Promise<boolean> {
  const hasCopy = (name: string): boolean => copyOf(backup, { namespace, name }) !== undefined;
  let hasGroup = false;
  for (const { context, present, restored } of zones) {
    const written = restored.filter(
      (name) => hasCopy(name) && (changesPresent || !present.includes(name)),
    );
    if (written.length === 0) continue;
    const owners = await listPodOwners(context, namespace);
    for (const claim of written) {
      const beside = claimsBeside(claim, owners, [...present, ...written]);
      hasGroup ||= beside.some((other) => written.includes(other));
      const kept = beside.filter((other) => present.includes(other) && !written.includes(other));
      if (kept.length === 0) continue;
      const missing = kept.filter((name) => !restored.includes(name)).map((name) => `pvc/${name}`);
      if (!changesPresent) missing.push('--replace');
      const lacking = kept.filter((name) => !hasCopy(name));
      const remedy =
        lacking.length === 0
          ? `Add ${missing.join(' ')} to the command.`
          : `The backup has no data of ${lacking.join(', ')}: choose another one.`;
      throw refused(
        `Pods use the claim ${claim} together with ${kept.join(', ')}, and would find restored data beside present data. Nothing was changed.\n${remedy} If the data of these claims is independent, add --partial instead.`,
      );
    }
  }
  return hasGroup;
}

/** For each zone, the claims that have data both now and in the backup. Refuses if a file is missing. */
export async function planReplacements(
  { namespace, zones, unreachable: [away] }: ClaimSurvey,
  backup: Backup,
): Promise<readonly Replacement[]> {
  if (away !== undefined)
    throw refused(
      `Nothing was changed, because of the claim ${away.claim}: ${otherZoneText(away.zone)}.`,
    );
  const replacements: Replacement[] = [];
  for (const { context, present, restored } of zones) {
    const claims: Replacement['claims'][number][] = [];
    for (const name of restored.filter((one) => present.includes(one))) {
      const claim = { namespace, name };
      if (copyOf(backup, claim) !== undefined)
        claims.push({ name, chain: await chainOf(backup, claim) });
    }
    if (claims.length > 0) replacements.push({ context, namespace, claims });
  }
  return replacements;
}

export const hasPresentData = ({ zones }: ClaimSurvey, claim: string): boolean =>
  zones.some(({ present, restored }) => restored.includes(claim) && present.includes(claim));
