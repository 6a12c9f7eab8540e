// `skein spread`: spreads a namespace over several zones, and shows the result.

import { PLACEMENT_FIELDS, type PlacementSpec } from '../../../actors/index.ts';
import type { Client } from '../../client/client.ts';
import { delay } from '../../client/command-ports.ts';
import { throughOutage } from '../../client/outage.ts';
import { ownZoneOf } from '../../client/zones/zone-choice.ts';
import { handOverImages, leaveDataFlag } from '../../images/image-handover.ts';
import type { Command } from '../../shell/command.ts';
import {
  alreadyExists,
  asFailure,
  EXIT,
  isNotFound,
  refused,
  wrongUsage,
} from '../../shell/failure.ts';
import type { ZoneObject } from './zones.ts';

const NAME = 'spread';
/** If the zones have not agreed within this time, the user is told so. */
const AGREEMENT_TIMEOUT_MS = 10_000;
const POLL_INTERVAL_MS = 250;
/** A zone that has just got the namespace has not reported its features yet. */
const TRANSIENT_REASONS = ['Pending', 'UpgradeNeeded'];

interface Placement {
  readonly metadata: { readonly generation?: number };
  readonly spec: Readonly<PlacementSpec>;
  readonly status?: {
    readonly observedGeneration?: number;
    readonly conditions?: readonly {
      type: string;
      status: string;
      reason?: string;
      message: string;
    }[];
  };
}

/** The fields of Placement that have a flag of their own. */
const SETTINGS = PLACEMENT_FIELDS.flatMap(([field, { flag }]) =>
  flag === undefined
    ? []
    : { field, flag, name: field.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`) },
);

const PREFERENCE_TEXTS: Readonly<Record<string, string>> = {
  cheapest: 'cheapest first',
  even: 'evenly distributed',
  order: 'in the order of the zones',
};

const placementsIn = (namespace: string): string =>
  `/apis/skein.dev/v1/namespaces/${encodeURIComponent(namespace)}/placements`;

const sending = (method: string, path: string, body: unknown) => ({
  method,
  path,
  body,
  ...(method === 'PATCH' && { contentType: 'application/merge-patch+json' }),
});

/** Updates the object, or creates it. */
async function put<T>(client: Client, path: string, name: string, body: object): Promise<T> {
  try {
    return await client.json<T>(sending('PATCH', `${path}/${name}`, body));
  } catch (error) {
    if (!isNotFound(error)) throw error;
    const { metadata } = body as { readonly metadata?: object };
    const made = { ...body, metadata: { ...metadata, name } };
    return client.json<T>(sending('POST', path, made)).catch((refusal: unknown) => {
      if (!alreadyExists(refusal)) throw refusal;
      return client.json<T>(sending('PATCH', `${path}/${name}`, body));
    });
  }
}

async function currentZones(client: Client, namespace: string): Promise<string[] | undefined> {
  const { items } = await client.json<{ readonly items: readonly Placement[] }>({
    path: placementsIn(namespace),
  });
  return items[0]?.spec.zones;
}

/** Runs `work` in a namespace that exists. One that was created for it is deleted again if `work` is refused as invalid. */
async function inNamespace<T>(client: Client, name: string, work: () => Promise<T>): Promise<T> {
  const path = `/api/v1/namespaces/${encodeURIComponent(name)}`;
  const found = await client.json({ path }).catch((error: unknown) => {
    if (!isNotFound(error)) throw error;
  });
  if (found !== undefined) return work();
  const body = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } };
  await client.json(sending('POST', '/api/v1/namespaces', body));
  return work().catch(async (error: unknown) => {
    if (asFailure(error).status?.code === 422) await client.json({ method: 'DELETE', path });
    throw error;
  });
}

/**
 * Binds each zone's administrators in the namespace. Until then they have no rights in other zones, and that includes
 * the user who runs this command. The duty `zone-administrators` adds zones that get the namespace later.
 */
async function bindAdministrators(
  client: Client,
  namespace: string,
  zones: readonly string[],
): Promise<void> {
  const apiGroup = 'rbac.authorization.k8s.io';
  const path = `/apis/${apiGroup}/v1/namespaces/${encodeURIComponent(namespace)}/rolebindings`;
  const name = (zone: string): string => `zone:${zone}:system:masters`;
  await put(client, path, 'zone-administrators', {
    apiVersion: `${apiGroup}/v1`,
    kind: 'RoleBinding',
    metadata: { annotations: { 'skein.dev/bound-zones': zones.join(',') } },
    roleRef: { apiGroup, kind: 'ClusterRole', name: 'admin' },
    subjects: zones.map((zone) => ({ apiGroup, kind: 'Group', name: name(zone) })),
  });
}

/**
 * Returns the Placement once its status shows the zones' decision, or as it is at the timeout. Undefined once this zone
 * no longer has it.
 */
async function awaitAgreement(
  client: Client,
  path: string,
  placed: Placement,
): Promise<Placement | undefined> {
  let found = placed;
  const isAnswered = (): boolean =>
    (found.status?.observedGeneration ?? 0) >= (placed.metadata.generation ?? 0) &&
    found.status?.conditions?.some(({ reason = '' }) => TRANSIENT_REASONS.includes(reason)) !==
      true;
  for (let waited = 0; waited < AGREEMENT_TIMEOUT_MS && !isAnswered(); waited += POLL_INTERVAL_MS) {
    await delay(client.clock, POLL_INTERVAL_MS);
    try {
      found = await client.json<Placement>({ path: `${path}/placement` });
    } catch (error) {
      if (isNotFound(error)) return undefined;
      throw error;
    }
  }
  return found;
}

function spreadText(namespace: string, { spec, status }: Placement, hasMirrors: boolean): string {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  if (ready === undefined) return `${namespace}: the zones have not agreed on it yet\n`;
  if (ready.status !== 'True' || !hasMirrors) {
    return `${namespace}: ${ready.message}\n`;
  }
  const { prefer = 'cheapest', atLeast = 2 } = spec;
  const minimum = atLeast > 1 ? `, a replica in at least ${atLeast} zones` : '';
  const jobs = spec.jobs === 'anywhere' ? '; Jobs run in any zone' : '';
  return `${namespace}: ${ready.message}; ${PREFERENCE_TEXTS[prefer] ?? prefer}${minimum}${jobs}\n`;
}

export const spreadCommand: Command = {
  name: NAME,
  summary: 'Spread a namespace over several zones',
  usage: 'NAMESPACE',
  flags: {
    over: {
      value: 'ZONES',
      help: 'only these zones, such as office,paris; naming one zone ends the spread',
    },
    prefer: {
      value: 'WHAT',
      help: 'where the next replica goes: cheapest, even, or order as in --over',
    },
    ...Object.fromEntries(SETTINGS.map(({ name, flag }) => [name, flag])),
    adopt: { help: "replace the other zones' own objects of the same names" },
    ...leaveDataFlag,
    'no-admins': { help: 'give administrators of the other zones no rights in it' },
  },
  asksPeer: true,
  examples: ['skein spread shop', 'skein spread shop --over office,paris --prefer even'],
  run: async ({ args, terminal, session }) => {
    const [namespace, ...more] = args.positionals;
    if (namespace === undefined || more.length > 0) {
      throw wrongUsage('Specify one namespace.', NAME);
    }
    const { client } = await session();
    const { items } = await client.json<{ readonly items: readonly ZoneObject[] }>({
      path: '/apis/skein.dev/v1/zones',
    });
    const known = items.map(({ metadata }) => metadata?.name ?? '');
    const named = args
      .text('over')
      ?.split(',')
      .map((zone) => zone.trim());
    const stranger = named?.find((zone) => !known.includes(zone));
    if (stranger !== undefined) {
      throw refused(
        `There is no zone ${JSON.stringify(stranger)}. Known zones: ${known.join(', ')}.`,
      );
    }
    const settings = Object.fromEntries(
      SETTINGS.map(({ field, name }) => [field, args.text(name)]),
    );
    // Changing one of these settings must not spread the namespace to further zones.
    const keepsZones = Object.values(settings).some((value) => value !== undefined);
    const zones = named ?? (keepsZones ? await currentZones(client, namespace) : undefined);
    const isHome = ({ status }: ZoneObject): boolean =>
      status?.homeOf?.includes(namespace) === true;
    const here = ownZoneOf(items);
    const home = items.find(isHome) ?? here;
    const others = (zones ?? known).filter((zone) => zone !== home?.metadata?.name);
    const dropped = items.some(isHome)
      ? known.filter((zone) => named?.includes(zone) === false)
      : [];
    for (const zone of dropped.filter((one) => one !== home?.metadata?.name))
      await handOverImages(
        { session, terminal },
        { zone, namespace },
        args.isSet('leave-data') === true,
      );

    const annotations = {
      ...(args.isSet('adopt') === true && { 'skein.dev/adopt': others.join(',') }),
      // The flag also confirms a value that release 0.2.0 has stored.
      ...(settings['singleWriters'] === 'move' && { 'skein.dev/confirm-singleWriters': 'move' }),
    };
    const path = placementsIn(namespace);
    const body = {
      apiVersion: 'skein.dev/v1',
      kind: 'Placement',
      ...(Object.keys(annotations).length > 0 && { metadata: { annotations } }),
      spec: {
        zones: zones ?? null,
        ...(args.text('prefer') && { prefer: args.text('prefer') }),
        ...settings,
      },
    };
    const own = [here, home].flatMap((zone) => zone?.metadata?.name ?? []);
    // A single zone is not bound yet, because it may get another name when it is federated.
    const boundZones = known.length < 2 ? [] : [...new Set([...own, ...others])].sort();
    const bind = async (): Promise<void> => {
      if (args.isSet('no-admins') !== true) await bindAdministrators(client, namespace, boundZones);
    };
    // A zone that has left the namespace can no longer write to it.
    const isLeaving = here !== home && dropped.includes(here?.metadata?.name ?? '');
    if (isLeaving) await bind();
    const placed = await inNamespace(client, namespace, () =>
      put<Placement>(client, path, 'placement', body),
    );
    if (!isLeaving) {
      await throughOutage(client, terminal.interrupted, bind).catch((error: unknown) => {
        // The server's message says that nothing was changed, which is true only of this last request.
        if (asFailure(error).status?.code !== 503) throw error;
        throw refused(
          `The Placement of ${namespace} was changed, but the zones' administrators could not be bound yet. Repeat this command.`,
        );
      });
    }
    if (known.length < 2) {
      terminal.out(
        `${namespace}: there is only one zone; other zones get the namespace as soon as they are federated\n`,
      );
      return EXIT.done;
    }
    const hasMirrors = items.some(
      ({ metadata, spec }) => others.includes(metadata?.name ?? '') && spec?.['witness'] !== true,
    );
    const placement = await awaitAgreement(client, path, placed);
    if (placement === undefined) {
      if (!isLeaving) throw refused(`The Placement of ${namespace} was deleted meanwhile.`);
      terminal.out(
        `${namespace}: zone ${here?.metadata?.name} has left the namespace; use --zone ${home?.metadata?.name} to reach it\n`,
      );
      return EXIT.done;
    }
    terminal.out(spreadText(namespace, placement, hasMirrors));
    for (const [field, value] of Object.entries(settings)) {
      if (value !== undefined && !(field in placed.spec))
        terminal.err(
          `Warning: ${field} has no effect until the home zone is upgraded: repeat this command then\n`,
        );
    }
    for (const { type, status, message } of placement.status?.conditions ?? []) {
      const isWarning = type === 'Volumes' || (type !== 'Ready' && status === 'False');
      if (isWarning) terminal.err(`Warning: ${message}\n`);
    }
    return EXIT.done;
  },
};
