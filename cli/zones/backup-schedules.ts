// Sets and removes the schedule of automatic backups, in this zone and in those that share a namespace with it.
//
// Each zone saves the volumes that it writes, so backups follow an application through a move, a failover and the loss
// of the zone in which they were scheduled. `spec.origin` tells a zone's own schedule from one that it was given.

import type { Secret } from 'kubernetes-types/core/v1.d.ts';
import type { BackupScheduleObject, BucketAccess } from '../../actors/index.ts';
import { ZONE_SETTINGS } from '../client/api/collection.ts';
import type { Client } from '../client/client.ts';
import type { OperationContext, Session } from '../client/session.ts';
import { knownZones, ownZoneOf } from '../client/zones/zone-choice.ts';
import { asFailure, refused } from '../shell/failure.ts';
import { warningLine } from '../shell/warnings.ts';

type Spec = BackupScheduleObject['spec'];
export type ScheduleContext = OperationContext & Pick<Session, 'inZone'>;

/** The Secret that `--keys-from-env` writes, and that other zones get. */
const OWN_SECRET = { namespace: 'kube-system', name: 'skein-backup-bucket' } as const;
export const OWN_SECRET_NAME = `${OWN_SECRET.namespace}/${OWN_SECRET.name}`;
const OWN_ZONE = { isOfOwnZone: true } as const;

const scheduleOf = async ({ api }: Client): Promise<BackupScheduleObject | undefined> =>
  (await api.backupSchedules.list())[0];

async function writeSecret({ api }: Client, data: NonNullable<Secret['data']>): Promise<void> {
  const secrets = api.secrets(OWN_SECRET.namespace);
  const present = await secrets.find(OWN_SECRET.name, OWN_ZONE);
  const dropped = Object.fromEntries(Object.keys(present?.data ?? {}).map((key) => [key, null]));
  if (present === undefined) await secrets.create({ metadata: OWN_SECRET, data });
  else await secrets.patch(OWN_SECRET.name, { data: { ...dropped, ...data } });
}

export const storeBucketAccess = (client: Client, access: BucketAccess): Promise<void> =>
  writeSecret(
    client,
    Object.fromEntries(
      Object.entries(access).map(([key, value]) => [
        key,
        Buffer.from(value as string).toString('base64'),
      ]),
    ),
  );

interface Federation {
  readonly own: string;
  /** The other zones that run a namespace together with this one. */
  readonly partners: readonly string[];
}

async function federationOf(client: Client): Promise<Federation> {
  const zones = await knownZones(client);
  const own = ownZoneOf(zones)?.metadata.name ?? '';
  const names = zones
    .filter(({ spec }) => spec?.witness !== true)
    .map(({ metadata }) => metadata.name);
  const placements = names.length < 2 ? [] : await client.api.placements('').list(OWN_ZONE);
  const isPartner = (zone: string): boolean =>
    zone !== own && placements.some(({ spec }) => spec?.zones?.includes(zone) ?? true);
  return { own, partners: names.filter(isPartner) };
}

interface Recipient {
  readonly zone: string;
  readonly client: Client;
}

interface Offer {
  /** The zones whose schedules may be replaced. */
  readonly origins: readonly (string | undefined)[];
  /** The schedule has a bucket's keys, which can delete all backups, and the user has not said to pass them on. */
  readonly withholdsKeys: boolean;
}

/** Prints why each other zone gets nothing. */
async function findRecipients(
  { inZone, terminal }: ScheduleContext,
  zones: readonly string[],
  { origins, withholdsKeys }: Offer,
): Promise<readonly Recipient[]> {
  const recipients: Recipient[] = [];
  for (const zone of zones) {
    try {
      const client = await inZone(zone);
      const present = await scheduleOf(client);
      const { origin = zone, to } = present?.spec ?? {};
      if (present === undefined && withholdsKeys)
        terminal.err(
          warningLine(
            'zone-without-schedule',
            `zone ${zone} shares a namespace with this one, but has no backup schedule. Backups fail while a claim is there.\nGive it one with keys of its own: skein backup schedule BUCKET --keys-from-env --zone ${zone}\nOr give it this zone's keys, which can delete all backups: skein backup schedule --share-keys`,
          ),
        );
      else if (present === undefined || (origin !== zone && origins.includes(origin)))
        recipients.push({ zone, client });
      else terminal.err(`Zone ${zone} keeps its own schedule, which writes to ${to}.\n`);
    } catch (error) {
      terminal.err(
        warningLine(
          'zone-without-schedule',
          `zone ${zone} does not get the schedule, so nothing saves the claims that move there: ${asFailure(error).message}\nSet the schedule again once that is fixed, or set one in that zone.`,
        ),
      );
    }
  }
  return recipients;
}

/** This zone's schedule names the others only once they have theirs. */
async function giveTo(
  { client, terminal }: ScheduleContext,
  recipients: readonly Recipient[],
  spec: Spec,
): Promise<void> {
  const [namespace = '', name] = spec.secret?.split('/') ?? [];
  const secret =
    name === undefined || recipients.length === 0
      ? undefined
      : await client.api.secrets(namespace).get(name, OWN_ZONE);
  for (const { zone, client: there } of recipients) {
    if (secret !== undefined) await writeSecret(there, secret.data ?? {});
    await there.api.backupSchedules.create({
      spec: { ...spec, ...(secret && { secret: OWN_SECRET_NAME }) },
    });
    const needs = spec.to.startsWith('/') ? `. Its voters need the directory ${spec.to}` : '';
    terminal.err(
      `Zone ${zone} shares a namespace with this one, and gets the schedule${secret === undefined ? needs : " and the bucket's credentials"}.\n`,
    );
  }
}

export async function scheduleBackups(
  context: ScheduleContext,
  wanted: Spec,
  { replaced, sharesKeys }: { readonly replaced: Spec | undefined; readonly sharesKeys: boolean },
): Promise<void> {
  const { client } = context;
  if (wanted.volumes !== true) {
    await client.api.backupSchedules.create({ spec: wanted });
    return;
  }
  const { own, partners } = await federationOf(client);
  const recipients = await findRecipients(context, partners, {
    origins: [own, replaced?.origin],
    withholdsKeys: wanted.secret !== undefined && !sharesKeys,
  });
  const spec = {
    ...wanted,
    ...(recipients.length > 0 && {
      origin: own,
      zones: [own, ...recipients.map(({ zone }) => zone)],
    }),
  };
  // A schedule that this zone would refuse must not reach the others.
  await client.api.backupSchedules.create({ spec }, { query: { dryRun: 'All' } });
  await giveTo(context, recipients, spec);
  await client.api.backupSchedules.create({ spec });
}

/** Calls `change` for each other zone that still has this schedule. Resolves with the error messages, by zone. */
async function changeCopies(
  { client, inZone }: ScheduleContext,
  spec: Spec | undefined,
  change: (holder: Recipient, copy: Spec) => Promise<unknown>,
): Promise<ReadonlyMap<string, string>> {
  const known = spec?.zones === undefined ? [] : await knownZones(client);
  const others = known
    .filter((zone) => zone !== ownZoneOf(known))
    .map(({ metadata }) => metadata.name);
  const failures = new Map<string, string>();
  for (const zone of others.filter((name) => spec?.zones?.includes(name))) {
    try {
      const there = await inZone(zone);
      const copy = (await scheduleOf(there))?.spec;
      if (copy !== undefined && copy.lock.salt === spec?.lock.salt)
        await change({ zone, client: there }, copy);
    } catch (error) {
      failures.set(zone, asFailure(error).message);
    }
  }
  return failures;
}

/** After a namespace was spread: gives this zone's schedule to the zones that now share it. Only warns if that fails. */
export async function extendSchedule(context: ScheduleContext): Promise<void> {
  const { client, terminal } = context;
  // A user who may not read the schedule may not change it either. `skein doctor` reports a claim that it misses.
  const { spec: present, status } = (await scheduleOf(client).catch(() => undefined)) ?? {};
  if (present?.volumes !== true || status?.isPaused === true) return;
  try {
    const { own, partners } = await federationOf(client);
    const { origin = own, zones = [own] } = present;
    const recipients = await findRecipients(
      context,
      partners.filter((zone) => !zones.includes(zone)),
      { origins: [origin], withholdsKeys: present.secret !== undefined },
    );
    if (recipients.length === 0) return;
    const spec = { ...present, origin, zones: [...zones, ...recipients.map(({ zone }) => zone)] };
    await giveTo(context, recipients, spec);
    const failures = await changeCopies(context, present, ({ client: there }, copy) =>
      there.api.backupSchedules.create({ spec: { ...copy, zones: spec.zones } }),
    );
    for (const [zone, why] of failures)
      terminal.err(
        warningLine(
          'zone-without-schedule',
          `zone ${zone} does not learn which zones have the schedule: ${why}\nSet the schedule again once that is fixed.`,
        ),
      );
    await client.api.backupSchedules.create({ spec });
  } catch (error) {
    terminal.err(
      warningLine(
        'zone-without-schedule',
        `the backup schedule has not reached the other zones: ${asFailure(error).message}\nRepeat this command.`,
      ),
    );
  }
}

/** Resolves with whether anything has changed. */
export async function resumeSchedule(client: Client, replacesOriginal: boolean): Promise<boolean> {
  const schedule = await scheduleOf(client);
  if (schedule === undefined)
    throw refused('No backups are scheduled: name a directory or bucket instead of --resume.');
  if (schedule.status.isPaused !== true && !replacesOriginal) return false;
  await client.api.backupSchedules.create({ spec: { ...schedule.spec, replacesOriginal } });
  return true;
}

/** Also removes it from the zones that have the same schedule. Resolves with those in which that has failed. */
export async function removeSchedule(context: ScheduleContext): Promise<readonly string[]> {
  const { client, terminal } = context;
  const { spec } = (await scheduleOf(client).catch(() => undefined)) ?? {};
  const failures = await changeCopies(context, spec, async ({ zone, client: there }) => {
    await there.api.backupSchedules.delete(ZONE_SETTINGS);
    terminal.out(`The schedule was removed in zone ${zone}.\n`);
  });
  for (const [zone, why] of failures)
    terminal.err(
      `Zone ${zone} keeps the schedule: ${why}\nRemove it there: skein backup schedule --off --zone ${zone}\n`,
    );
  await client.api.backupSchedules.delete(ZONE_SETTINGS);
  return [...failures.keys()];
}
