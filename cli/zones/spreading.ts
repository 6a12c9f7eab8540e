// Spreads a namespace over several zones: writes its Placement, binds the zones' administrators, and awaits the result.

import type { Api } from '../client/api/api.ts';
import type { Fields, Collection, RequestOptions } from '../client/api/collection.ts';
import type { PlacementSpec, Stored } from '../../actors/index.ts';
import type { OperationContext } from '../client/session.ts';
import type { Terminal } from '../shell/terminal.ts';
import {
  alreadyExists,
  asFailure,
  isNotFound,
  refused,
  unlessUnavailable,
} from '../shell/failure.ts';
import { handOverImages } from '../images/image-handover.ts';
import { ownZoneOf } from '../client/zones/zone-choice.ts';
import { throughOutage, waitFor } from '../client/waiting.ts';
import { warningLine } from '../shell/warnings.ts';

/** If the zones have not agreed within this time, the user is told so. */
const AGREEMENT_TIMEOUT_MS = 10_000;
/** A zone that has just got the namespace has not reported its features yet, or withdrawn its refusal. */
const TRANSIENT_REASONS = ['Pending', 'UpgradeNeeded', 'Private'];
const PLACEMENT = 'placement';
/** On a Placement whose user has declined to bind the zones' administrators. */
const NO_ADMINS = 'skein.dev/no-admins';

const PREFERENCE_TEXTS: Readonly<Record<string, string>> = {
  cheapest: 'cheapest first',
  even: 'evenly distributed',
  order: 'in the order of the zones',
};

type Placement = Stored<'Placement'>;

const isConflict = ({ reason }: { readonly reason: string }): boolean => reason === 'Conflict';

export interface SpreadOptions {
  readonly namespace: string;
  /** Default: the present zones if a setting is given, and otherwise all of today's zones. */
  readonly zones?: readonly string[] | undefined;
  readonly prefer?: string | undefined;
  /** Further fields of the Placement. The server validates them. */
  readonly settings?: { readonly [Field in keyof PlacementSpec]?: string | undefined };
  /** Replaces the other zones' own objects of the same names. */
  readonly adopts?: boolean;
  /** Goes on although a zone that leaves has the only copy of an image. */
  readonly leavesData?: boolean;
  /** Default: true, unless an earlier command has declined. */
  readonly bindsAdministrators?: boolean | undefined;
}

export interface SpreadOutcome {
  readonly summary: string;
  readonly warnings: readonly string[];
}

/** Updates the object, or creates it. */
async function put<T extends { readonly metadata: object }>(
  collection: Pick<Collection<T>, 'patch' | 'create'>,
  name: string,
  fields: Fields<T> & { readonly metadata?: object | null | undefined },
  options: RequestOptions = {},
): Promise<T> {
  try {
    return await collection.patch(name, fields, options);
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
  return collection
    .create({ ...fields, metadata: { ...fields.metadata, name } }, options)
    .catch((error: unknown) => {
      if (!alreadyExists(error)) throw error;
      return collection.patch(name, fields, options);
    });
}

/** Runs `work` in a namespace that exists. One that was created for it is deleted again if `work` is refused as invalid. */
async function inNamespace<T>(
  { namespaces }: Api,
  name: string,
  work: () => Promise<T>,
): Promise<T> {
  if ((await namespaces.find(name)) !== undefined) return work();
  await namespaces.create({ metadata: { name } });
  return work().catch(async (error: unknown) => {
    if (asFailure(error).status?.code === 422) await namespaces.delete(name);
    throw error;
  });
}

/**
 * Binds each zone's administrators in the namespace. Until then they have no rights in other zones, and that includes
 * the user who runs this command. The duty `zone-administrators` adds zones that get the namespace later.
 */
async function bindAdministrators(
  api: Api,
  namespace: string,
  zones: readonly string[],
): Promise<void> {
  const apiGroup = 'rbac.authorization.k8s.io';
  await put<Stored<'RoleBinding'>>(api.roleBindings(namespace), 'zone-administrators', {
    metadata: { annotations: { 'skein.dev/bound-zones': zones.join(',') } },
    roleRef: { apiGroup, kind: 'ClusterRole', name: 'admin' },
    subjects: zones.map((zone) => ({
      apiGroup,
      kind: 'Group',
      name: `zone:${zone}:system:masters`,
    })),
  });
}

/**
 * Returns the Placement once its status shows the zones' decision, or as it is at the timeout. Undefined once this zone
 * no longer has it.
 */
function awaitAgreement(
  { client, terminal }: OperationContext,
  placed: Placement,
  { adopts = false }: SpreadOptions,
): Promise<Placement | undefined> {
  const { namespace, generation = 0 } = placed.metadata;
  const isAnswered = ({
    status: { observedGeneration = 0, conditions = [] } = {},
  }: Placement): boolean =>
    observedGeneration >= generation &&
    !conditions.some(({ reason }) => TRANSIENT_REASONS.includes(reason)) &&
    // A conflict is reported until the other zone has replaced its objects.
    !(adopts && conditions.some(isConflict));
  return waitFor(
    client,
    terminal.interrupted,
    () => client.api.placements(namespace).find(PLACEMENT),
    {
      initial: placed,
      until: (found) => found === undefined || isAnswered(found),
      timeoutMs: AGREEMENT_TIMEOUT_MS,
    },
  );
}

function summarize({ spec = {}, status }: Placement, hasMirrors: boolean): string {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  if (ready === undefined) return 'the zones have not agreed on it yet';
  if (ready.status !== 'True' || !hasMirrors) return ready.message;
  const { prefer = 'cheapest', atLeast = 2 } = spec;
  const minimum = atLeast > 1 ? `, a replica in at least ${atLeast} zones` : '';
  const jobs = spec.jobs === 'anywhere' ? '; Jobs run in any zone' : '';
  return `${ready.message}; ${PREFERENCE_TEXTS[prefer] ?? prefer}${minimum}${jobs}`;
}

const warningsAbout = ({ status }: Placement): readonly string[] =>
  (status?.conditions ?? [])
    .filter(({ type, status }) => type === 'Volumes' || (type !== 'Ready' && status === 'False'))
    .map(({ message }) => message);

function placementFields(
  { adopts = false, prefer, settings = {}, bindsAdministrators }: SpreadOptions,
  zones: readonly string[] | undefined,
  others: readonly string[],
): Fields<Placement> {
  const annotations = {
    ...(bindsAdministrators !== undefined && { [NO_ADMINS]: String(!bindsAdministrators) }),
    ...(adopts && { 'skein.dev/adopt': others.join(',') }),
    // The flag also confirms a value that release 0.2.0 has stored.
    ...(settings.singleWriters === 'move' && { 'skein.dev/confirm-singleWriters': 'move' }),
  };
  const spec = {
    zones: zones ?? null,
    ...(prefer && { prefer }),
    ...settings,
  } as Fields<PlacementSpec>;
  return { ...(Object.keys(annotations).length > 0 && { metadata: { annotations } }), spec };
}

function chooseZones(
  options: SpreadOptions,
  known: readonly string[],
  present: Placement | undefined,
): readonly string[] | undefined {
  const { zones, prefer, adopts = false, settings = {} } = options;
  const stranger = zones?.find((zone) => !known.includes(zone));
  if (stranger !== undefined)
    throw refused(
      `There is no zone ${JSON.stringify(stranger)}. Known zones: ${known.join(', ')}.`,
    );
  // Changing a setting must not spread the namespace to further zones.
  const keepsZones =
    adopts || [prefer, ...Object.values(settings)].some((value) => value !== undefined);
  return zones ?? (keepsZones ? present?.spec?.zones : undefined);
}

/** The zones' refusals with their remedies; empty if there is none, or if the peer cannot ask the zones. */
async function findRefusals(api: Api, name: string, zones: readonly string[]): Promise<string> {
  const check = api.spreadChecks.create({ metadata: { name }, spec: { zones } });
  const { refusals = [] } = (await unlessUnavailable(check))?.status ?? {};
  return refusals.map(({ sentence, remedy }) => `${sentence}: ${remedy}.`).join('\n');
}

export async function spreadNamespace(
  context: OperationContext,
  options: SpreadOptions,
): Promise<SpreadOutcome> {
  const { client, terminal } = context;
  const { api } = client;
  const { namespace, leavesData = false } = options;
  const [all, [present]] = await Promise.all([api.zones.list(), api.placements(namespace).list()]);
  const bindsAdministrators =
    options.bindsAdministrators ?? present?.metadata.annotations?.[NO_ADMINS] !== 'true';
  const known = all.map(({ metadata }) => metadata.name);
  const zones = chooseZones(options, known, present);
  const here = ownZoneOf(all)?.metadata.name;
  const presentHome = all.find(({ status }) => status.homeOf.includes(namespace))?.metadata.name;
  const home = presentHome ?? here;
  const others = (zones ?? known).filter((zone) => zone !== home);
  const isFederated = known.length > 1;
  // A Placement without zones would give the namespace to whichever zone joins.
  if (!isFederated && zones === undefined)
    throw refused(
      'There is only one zone. Federate another with `skein zones join`, and spread the namespace then.',
    );
  const refusals = isFederated ? await findRefusals(api, namespace, others) : '';
  if (refusals !== '') throw refused(`Nothing was changed, because ${refusals}`);
  const isDropped = (zone: string): boolean =>
    presentHome !== undefined && zone !== home && options.zones?.includes(zone) === false;
  for (const zone of known.filter(isDropped))
    await handOverImages(context, { zone, namespace }, leavesData);

  const involved = [...new Set([here, home, ...others])].filter((zone) => zone !== undefined);
  const bind = async (): Promise<void> => {
    // A single zone is not bound yet, because it may get another name when it is federated.
    if (bindsAdministrators)
      await bindAdministrators(api, namespace, isFederated ? involved.sort() : []);
  };
  // A zone that has left the namespace can no longer write to it.
  const isLeaving = here !== undefined && isDropped(here);
  // A new Placement comes last, because `protect` and `undelete` take it to mean that an earlier run has finished.
  const bindsFirst = isLeaving || presentHome === undefined;
  const fields = placementFields(options, zones, others);
  const placed = await inNamespace(api, namespace, async () => {
    const placements = api.placements(namespace);
    if (bindsFirst) {
      await put<Placement>(placements, PLACEMENT, fields, { query: { dryRun: 'All' } });
      await bind();
    }
    return put<Placement>(placements, PLACEMENT, fields);
  });
  if (!bindsFirst) {
    await throughOutage(client, terminal.interrupted, bind).catch((error: unknown) => {
      // The server's message says that nothing was changed, which is true only of this last request.
      if (asFailure(error).status?.code !== 503) throw error;
      throw refused(
        `The Placement of ${namespace} was changed, but the zones' administrators could not be bound yet. Repeat this command.`,
      );
    });
  }

  const outcome = (summary: string, warnings: readonly string[] = []): SpreadOutcome => ({
    summary: `${namespace}: ${summary}`,
    warnings,
  });
  if (!isFederated) return outcome('there is only one zone');
  const placement = await awaitAgreement(context, placed, options);
  if (placement === undefined) {
    if (!isLeaving) throw refused(`The Placement of ${namespace} was deleted meanwhile.`);
    return outcome(`zone ${here} has left the namespace; use --zone ${home} to reach it`);
  }
  // A zone may have created such a namespace meanwhile.
  const lateRefusals = isLeaving ? '' : await findRefusals(api, namespace, others);
  if (lateRefusals !== '')
    throw refused(`The Placement of ${namespace} was changed, but ${lateRefusals}`);
  const conflict = placement.status?.conditions?.find(isConflict);
  if (conflict !== undefined && options.adopts !== true)
    throw refused(`The Placement of ${namespace} was changed, but ${conflict.message}.`);
  if (conflict !== undefined)
    throw refused(
      `The Placement of ${namespace} was changed, but a zone still has its own objects after ${AGREEMENT_TIMEOUT_MS / 1_000} s. It replaces them once it reaches the home zone. Check \`skein zones\`, and repeat this command.`,
    );
  const hasMirrors = all.some(
    ({ metadata, spec }) => others.includes(metadata.name) && spec.witness !== true,
  );
  return outcome(summarize(placement, hasMirrors), warningsAbout(placement));
}

export function printSpread(terminal: Terminal, { summary, warnings }: SpreadOutcome): void {
  terminal.out(`${summary}\n`);
  for (const warning of warnings) terminal.err(warningLine('spread-condition', warning));
}
