// Creates the ResourceClaims that pods describe by a template, and reserves claims for pods that bypassed the
// scheduler.

import { randomUuid } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { controllerOf, generatedName, randomNameSuffix } from '../../../kinds/meta/meta.ts';
import { controllerReference } from '../../../kinds/meta/owner-reference.ts';
import { claimNameFor, podClaims, type PodClaim } from '../../../kinds/pod/device-claims.ts';
import type { ResourceClaim } from '../../../kinds/resource/device-kinds.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import { isMadeFor, isPodDone, POD_CLAIM_NAME } from '../../../objects/scheduling/device-claims.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import type { Controller, Moment, Plan } from '../../duties/controller.ts';
import { NO_PLAN, parseWorkKey, workKey, workKeyOf } from '../../duties/controller.ts';
import { quotaRefusal } from '../../../objects/pod-admission/quota.ts';
import { RETRY_MS } from '../pod-creation.ts';

/** The most characters of a generated name before its random end. */
const BASE_LENGTH = 57;

/**
 * Builds the prefix of a generated claim name. The pod name and the entry name are shortened in proportion, so that
 * part of each remains.
 */
function baseName(pod: string, entry: string): string {
  const whole = `${pod}-${entry}-`;
  if (whole.length <= BASE_LENGTH) return whole;
  const share = (name: string): string =>
    name.slice(0, Math.floor((name.length * (BASE_LENGTH - 2)) / whole.length));
  return `${share(pod)}-${share(entry)}-`;
}

/** The claim that was made for this entry; undefined when there is none. */
function existingClaim(
  view: ObjectView,
  pod: Stored<'Pod'>,
  entry: PodClaim,
): Stored<'ResourceClaim'> | undefined {
  const known = claimNameFor(pod, entry);
  const claim = known && view.get('ResourceClaim', pod.metadata.namespace, known);
  if (claim !== undefined && claim !== '' && isMadeFor(pod, claim)) return claim;
  return view
    .listOwnedBy('ResourceClaim', pod.metadata.uid)
    .find(({ metadata }) => metadata.annotations?.[POD_CLAIM_NAME] === entry.name);
}

/** Returns an error message if the claim cannot be created. */
function newClaim(
  view: ObjectView,
  pod: Stored<'Pod'>,
  { name: entry, resourceClaimTemplateName = '' }: PodClaim,
  { nowMs, random }: Moment,
): ResourceClaim | string {
  const { namespace, name } = pod.metadata;
  const template = view.get('ResourceClaimTemplate', namespace, resourceClaimTemplateName);
  if (template === undefined) {
    return `resource claim template "${resourceClaimTemplateName}" not found`;
  }
  const { metadata, spec } = template.spec ?? {};
  const prepared = prepareCreate(
    'ResourceClaim',
    {
      metadata: {
        name: generatedName(baseName(name, entry), randomNameSuffix(random)),
        namespace,
        ...(metadata?.labels !== undefined && { labels: metadata.labels }),
        annotations: { ...metadata?.annotations, [POD_CLAIM_NAME]: entry },
        ownerReferences: [controllerReference('Pod', pod)],
      },
      spec,
    },
    { nowMs, uid: randomUuid(random) },
  );
  if (!prepared.ok) return prepared.message;
  const { object } = prepared;
  return quotaRefusal(view, namespace, { kind: 'ResourceClaim', object })?.message ?? object;
}

const sameNames = (pod: Stored<'Pod'>, names: ReadonlyMap<string, string>): boolean =>
  [...names].every(([name, resourceClaimName]) =>
    (pod.status?.resourceClaimStatuses ?? []).some(
      (one) => one.name === name && one.resourceClaimName === resourceClaimName,
    ),
  );

/** Exported for its tests. */
export function reconcilePodClaims(view: ObjectView, key: string, moment: Moment): Plan {
  const { namespace, name } = parseWorkKey(key);
  const pod = view.get('Pod', namespace, name);
  if (pod === undefined || isEnding(pod) || isPodDone(pod)) return NO_PLAN;
  const writes: ObjectWrite[] = [];
  const names = new Map<string, string>();
  for (const entry of podClaims(pod.spec)) {
    if (entry.resourceClaimTemplateName === undefined) continue;
    const claim = existingClaim(view, pod, entry) ?? newClaim(view, pod, entry, moment);
    if (typeof claim === 'string') {
      const message = `PodResourceClaim ${entry.name}: ${claim}`;
      const reason = 'FailedResourceClaimCreation';
      const note = { kind: 'Pod', about: pod, type: 'Warning', reason, message } as const;
      return { writes: [], notes: [note], requeueAfterMs: RETRY_MS };
    }
    names.set(entry.name, claim.metadata?.name ?? '');
    if (claim.metadata?.resourceVersion === undefined) {
      writes.push({ type: 'create', kind: 'ResourceClaim', object: claim });
    }
  }
  if (sameNames(pod, names)) return { writes: reservations(view, pod) };
  const resourceClaimStatuses = [...names].map(([entry, resourceClaimName]) => ({
    name: entry,
    resourceClaimName,
  }));
  const object = { ...pod, status: { ...pod.status, resourceClaimStatuses } };
  return { writes: [...writes, { type: 'update', kind: 'Pod', object }] };
}

/**
 * The scheduler reserves claims when it binds a pod. This function reserves them for pods that bypassed the scheduler.
 */
function reservations(view: ObjectView, pod: Stored<'Pod'>): readonly ObjectWrite[] {
  const { namespace, name, uid } = pod.metadata;
  if ((pod.spec?.nodeName ?? '') === '') return [];
  const claims = podClaims(pod.spec).map((entry) =>
    view.get('ResourceClaim', namespace, claimNameFor(pod, entry) ?? ''),
  );
  return [...new Set(claims)].flatMap((claim): readonly ObjectWrite[] => {
    const { allocation, reservedFor = [] } = claim?.status ?? {};
    if (claim === undefined || isEnding(claim) || allocation === undefined) return [];
    if (reservedFor.some((one) => one.uid === uid)) return [];
    const status = {
      ...claim.status,
      reservedFor: [...reservedFor, { resource: 'pods', name, uid }],
    };
    return [{ type: 'update', kind: 'ResourceClaim', object: { ...claim, status } }];
  });
}

const isGiven = (claim: ResourceClaim | undefined): boolean =>
  claim?.status?.allocation !== undefined;

const hasClaims = ({ spec }: Stored<'Pod'>): boolean => podClaims(spec).length > 0;

export const podClaimController: Controller = {
  name: 'resource-claim',
  writes: { ResourceClaim: ['create', 'update'], Pod: ['update-status'] },
  awaits: ['ResourceClaim', 'ResourceClaimTemplate'],
  kinds: ['Pod', 'ResourceClaim', 'ResourceClaimTemplate'],
  keysOf: ({ kind, key, object, previous }, view) => {
    if (kind === 'Pod') {
      const isOurs = object !== undefined && hasClaims(object as Stored<'Pod'>);
      return isOurs ? [workKey(key.namespace, key.name)] : [];
    }
    if (kind === 'ResourceClaim') {
      const claim = (object ?? previous) as ResourceClaim;
      const owner = controllerOf({ metadata: claim.metadata ?? {} });
      // If the claim was deleted, the pod gets a new one.
      if (owner?.kind === 'Pod') return [workKey(key.namespace, owner.name)];
      if (
        !isGiven(object as ResourceClaim | undefined) ||
        isGiven(previous as ResourceClaim | undefined)
      )
        return [];
    } else if (previous !== undefined) return [];
    // Pods may wait for a template, and pods that bypassed the scheduler may wait for a claim's devices.
    return [...view.podsMarked('device-claims', key.namespace)]
      .filter(({ spec }) => podClaims(spec).length > 0)
      .map(workKeyOf);
  },
  *allKeys(view) {
    for (const pod of view.podsMarked('device-claims')) yield workKeyOf(pod);
  },
  reconcile: reconcilePodClaims,
};
