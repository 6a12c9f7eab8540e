// Checks a request to move claims, and chooses their machine. Pure.

import { z } from 'zod';
import { hasLevelFeature } from '../../../consensus/index.ts';
import { failed, failedWith, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import { isNodeReady } from '../../kinds/core/node-status.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { zoneRefusal } from '../../objects/federation/claim-zones.ts';
import { primaryOf, replicatedClaim } from '../../objects/federation/primary-record.ts';
import { isEphemeral } from '../../objects/federation/volume-reports.ts';
import { charterOf, ownZone } from '../../objects/federation/charter.ts';
import { quotaRefusal } from '../../objects/pod-admission/quota.ts';
import { trialObstacle, withoutClaims } from '../../objects/scheduling/trial-placement.ts';
import {
  claimUsers,
  expectedUsers,
  relatedClaims,
  restartObstacle,
  projectClaims,
  isScheduledRun,
} from '../../objects/storage/claim-users.ts';
import { GEO_PROVISIONER } from '../../objects/storage/geo-volumes.ts';
import { holderPod } from '../../objects/storage/holder-pod.ts';
import { isRestorePending } from '../../objects/storage/pending-restore.ts';
import { REPLICATED_PROVISIONER } from '../../objects/storage/replicated-volumes.ts';
import { storageBytes, storageClassOf } from '../../objects/storage/volume-claims.ts';
import {
  hasEnded,
  isAuxiliaryClaim,
  moveRecords,
  targetNodes,
  type VolumeMove,
} from '../../objects/storage/volume-moves.ts';
import { targetClaim } from '../../zone/storage/moves/move-objects.ts';
import { replicaCandidates } from '../../zone/storage/replicated/replica-placement.ts';
import { machinesOf, volumeOf } from './claim-protection.ts';
import type { ForecastFacts } from './forecast-facts.ts';

type Claim = Stored<'PersistentVolumeClaim'>;
type Sources = Pick<ForecastFacts, 'view' | 'records' | 'tryPlacement'>;

/** The claims that one transaction switches. A restore may have more. */
const CLAIMS_LIMIT = 16;
const RESTORED_CLAIMS_LIMIT = 1_000;

export const moveSpec = z.object({
  claims: z
    .array(z.string())
    .min(1)
    .max(RESTORED_CLAIMS_LIMIT)
    .describe(
      'Up to 16, except with `restore`. Claims that their pods use together with these follow them to another machine.',
    ),
  node: z
    .string()
    .optional()
    .describe(
      'Default: the same machine if the class changes and fits there, otherwise another one.',
    ),
  storageClassName: z.string().optional().describe('Default: the class that each claim has.'),
  restore: z
    .object({
      source: z.string().max(512),
      usedBytes: z.number().min(0),
      otherBytes: z.array(z.number().min(0)).max(RESTORED_CLAIMS_LIMIT).optional(),
    })
    .optional()
    .describe(
      "The client fills the new volumes from a backup, through `status.upload`. `usedBytes` is the size of the first claim's files, and `otherBytes` has those of the others.",
    ),
  upload: z
    .object({ id: z.string(), isDone: z.boolean() })
    .optional()
    .describe(
      'Starts nothing. Keeps such a move alive for three minutes, or lets it switch the volumes.',
    ),
});
export type MoveSpec = z.infer<typeof moveSpec>;

const invalid = (why: string): Result<never> => failedWith('invalid', why);

function claimObstacle(
  { view, records }: Sources,
  claim: Claim,
  className: string,
): string | undefined {
  const { namespace, name, deletionTimestamp } = claim.metadata;
  const { provisioner } = view.get('StorageClass', '', className) ?? {};
  const primary = primaryOf(records, namespace);
  const moving = [...moveRecords.list(records, `${namespace}/`).values()].find(
    (move) => !hasEnded(move) && move.claims.some((one) => one.name === name),
  );
  const lost = machinesOf(view, volumeOf(view, claim)).filter(
    (node) => !isNodeReady(view.get('Node', '', node) ?? {}),
  );
  const classes = view.list('StorageClass').map(({ metadata }) => metadata.name);
  const obstacles: readonly (readonly [boolean, string])[] = [
    [deletionTimestamp !== undefined, 'it is being deleted'],
    [moving !== undefined, `it is moving to ${moving?.node} already`],
    [
      claim.status?.phase !== 'Bound',
      'it has no volume yet. Delete it, and create it again with the class that you want',
    ],
    [isRestorePending(claim), 'its data has not been restored from the backup yet'],
    [isAuxiliaryClaim(claim), 'a move has created it. Mount it in a pod to use its data'],
    [isEphemeral(claim), 'it ends with its pod'],
    [claim.spec?.volumeMode === 'Block', 'it is a block device, and only files can be copied'],
    [
      lost.length > 0 && lost.length === machinesOf(view, volumeOf(view, claim)).length,
      `its data is on ${lost.join(' and ')}, which is not ready`,
    ],
    [
      provisioner === undefined,
      `there is no class "${className}": name one of ${classes.join(', ')}`,
    ],
    [
      replicatedClaim(primary, name) !== undefined && provisioner !== GEO_PROVISIONER,
      `it has a standby in another zone, which needs the class geo-replicated. End the spread first: skein spread ${namespace} --over ${ownZone(records)}`,
    ],
    [
      provisioner === GEO_PROVISIONER && primary !== undefined && primary.zone !== ownZone(records),
      `the geo-replicated volumes of its namespace are in zone ${primary?.zone}. Bring them here first: skein move ${namespace} --to ${ownZone(records)}`,
    ],
  ];
  return zoneRefusal(view, records, claim) ?? obstacles.find(([applies]) => applies)?.[1];
}

/** The machine on which the pods could run with new volumes, or why there is none. */
function chooseNode(
  sources: Sources,
  namespace: string,
  move: Pick<VolumeMove, 'id' | 'claims'>,
  isUsable: (node: string) => boolean,
): Result<string> {
  const { view, records, tryPlacement } = sources;
  const names = move.claims.map(({ name }) => name);
  const claims = move.claims.map(({ name, className }): Claim => {
    const target = targetClaim(
      move,
      view.get('PersistentVolumeClaim', namespace, name)!,
      className,
      0,
    );
    return { ...target, metadata: { namespace, name, uid: `${move.id}-${name}` } };
  });
  const users = expectedUsers(view, namespace, names).filter(
    ({ metadata }) => metadata.deletionTimestamp === undefined,
  );
  const holder = holderPod({
    name: 'new',
    namespace,
    claim: names[0]!,
    companions: names.slice(1),
    isReadOnly: false,
    node: undefined,
    isFirstConsumer: true,
  });
  const pods =
    users.length > 0
      ? users
      : [{ spec: holder.spec!, metadata: { namespace, name: 'new', uid: move.id } }];
  // The scheduler knows no node for a volume that does not wait for its pod.
  const isImmediate = (claim: Claim): boolean =>
    view.get('StorageClass', '', storageClassOf(claim))?.volumeBindingMode !==
    'WaitForFirstConsumer';
  const outcomes = tryPlacement({
    pods: claims.some(isImmediate) ? pods.map(withoutClaims) : pods,
    without: claimUsers(view, namespace, names).filter((pod) => !pods.includes(pod)),
    claims,
    isUsable,
  });
  const node = outcomes[0]?.node;
  const obstacle = trialObstacle(outcomes);
  if (obstacle !== undefined || node === undefined) return invalid(obstacle ?? '');
  const replicated = claims.filter(
    (claim) =>
      view.get('StorageClass', '', storageClassOf(claim))?.provisioner === REPLICATED_PROVISIONER,
  );
  const bytes = replicated.reduce(
    (sum, { spec }) => sum + storageBytes(spec?.resources?.requests),
    0,
  );
  const second =
    replicated.length === 0 ? undefined : replicaCandidates(view, records, bytes, node);
  return second?.nodes.length === 0
    ? invalid(
        `no machine besides ${node} can hold a replica: ${second.others || 'there is no other machine'}`,
      )
    : ok(node);
}

type PlannedMove = Pick<VolumeMove, 'id' | 'claims' | 'node'>;

interface MoveRequest {
  readonly namespace: string;
  readonly spec: MoveSpec;
  readonly id: string;
}

const machinesOfClaim = ({ view }: Sources, namespace: string, name: string): readonly string[] =>
  machinesOf(view, volumeOf(view, view.get('PersistentVolumeClaim', namespace, name)));

/** The machine on which the claims are used, or else one that has the data of the first. */
const presentNode = (
  sources: Sources,
  namespace: string,
  names: readonly string[],
): string | undefined =>
  claimUsers(sources.view, namespace, names).find(({ spec }) => spec?.nodeName)?.spec?.nodeName ??
  machinesOfClaim(sources, namespace, names[0]!)[0];

const isElsewhere = (machines: readonly string[], node: string | undefined): boolean =>
  machines.length > 0 && node !== undefined && !machines.includes(node);

/** The move of these claims to one of the usable machines. */
function planOnOneNode(
  sources: Sources,
  { namespace, spec, id }: MoveRequest,
  names: readonly string[],
  isUsable: (node: string) => boolean,
): Result<PlannedMove> {
  const { view } = sources;
  const get = (name: string): Claim => view.get('PersistentVolumeClaim', namespace, name)!;
  const claims = names.map((name) => ({
    name,
    volume: get(name).spec?.volumeName ?? '',
    className:
      (spec.claims.includes(name) ? spec.storageClassName : undefined) ?? storageClassOf(get(name)),
  }));
  for (const { name, className } of claims) {
    const object = targetClaim({ id }, get(name), className, 0);
    const why =
      claimObstacle(sources, get(name), className) ??
      restartObstacle(
        claimUsers(view, namespace, [name]).filter((pod) => !isScheduledRun(view, pod)),
      ) ??
      quotaRefusal(view, namespace, { kind: 'PersistentVolumeClaim', object })?.message;
    if (why !== undefined) return invalid(`cannot move the claim ${name}: ${why}`);
  }
  const here = presentNode(
    sources,
    namespace,
    names.filter((name) => spec.claims.includes(name)),
  );
  const apart = names.find((name) => isElsewhere(machinesOfClaim(sources, namespace, name), here));
  if (apart !== undefined)
    return invalid(
      `the claims ${names[0]} and ${apart} are on different machines: move them one after the other`,
    );
  const node = chooseNode(sources, namespace, { id, claims }, isUsable);
  return node.ok
    ? ok({ id, claims, node: node.value })
    : invalid(`cannot move ${names.join(', ')}: ${node.error.message}`);
}

/** Claims that pods use together on one machine get their new volumes on one machine: the same, if they fit. */
function planRestore(sources: Sources, request: MoveRequest): Result<PlannedMove> {
  const { namespace, spec, id } = request;
  const asked = [...new Set(spec.claims)];
  const placed = new Map<string, PlannedMove['claims'][number]>();
  for (const first of asked) {
    if (placed.has(first)) continue;
    const here = presentNode(sources, namespace, [first]);
    const follows = (name: string): boolean =>
      asked.includes(name) &&
      !placed.has(name) &&
      !isElsewhere(machinesOfClaim(sources, namespace, name), here);
    const names = relatedClaims(sources.view, namespace, [first], follows);
    const besideOld = planOnOneNode(sources, request, names, (node) => node === (here ?? node));
    const anywhere = besideOld.ok ? besideOld : planOnOneNode(sources, request, names, () => true);
    if (!anywhere.ok) return besideOld;
    const { claims, node } = anywhere.value;
    for (const claim of claims) placed.set(claim.name, { ...claim, node });
  }
  const node = placed.get(asked[0]!)!.node!;
  const claims = asked
    .map((name) => placed.get(name)!)
    .map((claim) => (claim.node === node ? { ...claim, node: undefined } : claim));
  const isWide = claims.length > CLAIMS_LIMIT || targetNodes({ claims, node }).length > 1;
  if (isWide && !hasLevelFeature(sources.records, 'wide-restores'))
    return invalid(
      `until skein upgrade finish, a restore replaces at most ${CLAIMS_LIMIT} claims, all on one machine: finish the upgrade, or name the claims of one machine at a time`,
    );
  return ok({ id, claims, node });
}

/** The move that does what the request asks for, unless something that can be known in advance would make it fail. */
export function planRequest(
  sources: Sources,
  namespace: string,
  spec: MoveSpec,
  id: string,
): Result<PlannedMove> {
  const { view, records } = sources;
  if (spec.restore === undefined && spec.claims.length > CLAIMS_LIMIT)
    return invalid(
      `spec.claims: has ${spec.claims.length} claims, but at most ${CLAIMS_LIMIT} move at once: name fewer`,
    );
  const get = (name: string): Claim | undefined =>
    view.get('PersistentVolumeClaim', namespace, name);
  const asked = [...new Set(spec.claims)];
  const absent = asked.find((name) => get(name) === undefined);
  if (absent !== undefined)
    return failed(
      new SkeinError(
        'not-found',
        `namespace ${namespace} has no claim "${absent}": skein volumes -n ${namespace} lists them`,
      ),
    );
  if (spec.node !== undefined && view.get('Node', '', spec.node) === undefined)
    return invalid(
      Object.hasOwn(charterOf(records)?.zones ?? {}, spec.node)
        ? `${spec.node} is a zone. To take geo-replicated volumes there, run skein move ${namespace} --to ${spec.node}`
        : `this zone has no machine "${spec.node}": skein get nodes lists them`,
    );
  const request = { namespace, spec, id };
  if (spec.restore !== undefined) return planRestore(sources, request);
  const machines = (name: string): readonly string[] => machinesOfClaim(sources, namespace, name);
  const here = presentNode(sources, namespace, asked);
  const isSameClass = asked.every(
    (name) => storageClassOf(get(name)!) === (spec.storageClassName ?? storageClassOf(get(name)!)),
  );
  if (
    isSameClass &&
    (spec.node === undefined
      ? spec.storageClassName !== undefined
      : machines(asked[0]!).includes(spec.node))
  )
    return invalid(
      `the claim ${asked[0]} has the class ${storageClassOf(get(asked[0]!)!)}${spec.node === undefined ? '' : ` and its data on ${spec.node}`} already`,
    );

  const inPlace =
    !isSameClass && (spec.node ?? here) === here
      ? planOnOneNode(sources, request, asked, (node) => node === (here ?? node))
      : undefined;
  if (inPlace !== undefined && (inPlace.ok || spec.node !== undefined)) return inPlace;
  const follows = (name: string): boolean =>
    machines(name).length > 0 &&
    !machines(name).includes(spec.node ?? '') &&
    !isEphemeral(get(name)!);
  const planFor = (names: readonly string[]): Result<PlannedMove> =>
    planOnOneNode(sources, request, names, (node) =>
      spec.node === undefined ? node !== here : node === spec.node,
    );
  // Without a named machine, the volumes of a Compose project stay together if they can.
  const companions = projectClaims(view, namespace, asked[0]!).filter(
    (name) => spec.node === undefined && isSameClass && machines(name).join() === here,
  );
  const related = relatedClaims(view, namespace, asked, follows);
  const all = relatedClaims(view, namespace, [...related, ...companions], follows);
  const together =
    all.length > related.length && all.length <= CLAIMS_LIMIT ? planFor(all) : undefined;
  const elsewhere = together?.ok === true ? together : planFor(related);
  return elsewhere.ok ? elsewhere : (inPlace ?? elsewhere);
}
