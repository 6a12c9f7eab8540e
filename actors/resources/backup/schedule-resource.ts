// The schedule of backups as an API resource. There is one for the whole zone, named `zone`.

import { z } from 'zod';
import { writeRecords } from '../zone-settings.ts';
import { type Operation, type Store } from '../../../consensus/index.ts';
import type { Clock } from '../../../runtime/index.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import {
  backupReportRecord,
  backupSchedule,
  maxPauseOf,
  reportKey,
  scheduleKey,
  scheduleRecord,
  SCHEDULES,
  type BackupSchedule,
} from '../../zone/backup/backup-schedule.ts';
import { seriesRecord } from '../../zone/backup/backup-series.ts';
import { gapText, isFault, lacksData } from '../../zone/backup/backup-gaps.ts';
import { apiVersion, refuse, reply, timeText, type BuiltBy } from '../extra-replies.ts';

const NAME = 'zone';
const kind = 'BackupSchedule';

const scheduleRequest = backupSchedule.extend({
  replacesOriginal: z
    .boolean()
    .optional()
    .describe('In a restored cluster: records that the original is permanently gone.'),
});

export interface ScheduleDependencies {
  readonly store: Pick<Store, 'view' | 'transact'>;
  readonly clock: Clock;
}

function scheduleObject(
  schedule: BackupSchedule & { readonly setAtMs: number; readonly isPaused?: boolean | undefined },
  view: Store['view'],
) {
  const { setAtMs, isPaused, ...spec } = schedule;
  const { madeAtMs, failedAtMs, making, gaps = [], ...told } = backupReportRecord.read(view) ?? {};
  const runningSinceMs =
    making !== undefined && making.atMs > (failedAtMs ?? 0) ? making.atMs : undefined;
  const times = {
    madeAt: timeText(madeAtMs),
    failedAt: timeText(failedAtMs),
    ...(runningSinceMs !== undefined && { runningSince: timeText(runningSinceMs) }),
  };
  const metadata = { name: NAME, creationTimestamp: timeText(setAtMs) };
  const shown = gaps.filter(lacksData).map((gap) => ({ ...gap, message: gapText(gap) }));
  const faults = gaps.filter(isFault).map(({ claim }) => claim);
  // Clients that know no gaps must see a failure too.
  const incomplete = failedAtMs === undefined &&
    faults.length > 0 && {
      failedAt: times.madeAt,
      why: `the backup has no consistent copy of ${faults.join(', ')}`,
    };
  const status = {
    ...times,
    ...told,
    ...incomplete,
    ...(isPaused === true && { isPaused }),
    ...(shown.length > 0 && { gaps: shown }),
  };
  return { kind, apiVersion, metadata, spec, status };
}

export type BackupScheduleObject = BuiltBy<typeof scheduleObject>;

export function backupSchedules({ store, clock }: ScheduleDependencies): ExtraResource {
  const objects = (): readonly object[] => {
    const schedule = scheduleRecord.read(store.view);
    if (schedule === undefined) return [];
    return [scheduleObject(schedule, store.view)];
  };

  /** The status of an earlier schedule is deleted with it. */
  const write = async (
    changes: readonly (Operation & { readonly key: string })[],
    { behalf }: ExtraRequest,
  ) => {
    const operations = [...changes, { type: 'delete', key: reportKey } as const];
    const written = await writeRecords(store, operations, behalf, 'the schedule');
    return written.ok ? undefined : written;
  };

  const set = async (request: ExtraRequest) => {
    const spec = scheduleRequest.safeParse(request.body['spec']);
    if (!spec.success) {
      const [issue] = spec.error.issues;
      return refuse('invalid', `spec.${issue!.path.join('.')}: ${issue!.message}`);
    }
    if (spec.data.freeze === true && spec.data.volumes !== true) {
      return refuse('invalid', 'spec.freeze: needs spec.volumes');
    }
    const { replacesOriginal = false, ...wanted } = spec.data;
    const series = seriesRecord.read(store.view);
    if (replacesOriginal && series === undefined)
      return refuse(
        'invalid',
        'spec.replacesOriginal: this cluster was not restored, so leave it out',
      );
    const schedule = {
      ...wanted,
      ...(wanted.volumes === true && { maxPauseSeconds: maxPauseOf(wanted) }),
      setAtMs: clock.wallMs(),
    };
    if (request.query.has('dryRun')) return reply(scheduleObject(schedule, store.view));
    const changes = [scheduleRecord.put(schedule)];
    if (replacesOriginal) changes.push(seriesRecord.put({ ...series!, replacesOriginal }));
    const refusal = await write(changes, request);
    return refusal ?? reply(objects()[0]);
  };

  const remove = async (request: ExtraRequest) => {
    const [before] = objects();
    if (before === undefined) return refuse('not-found', 'no backups are scheduled');
    return (await write([{ type: 'delete', key: scheduleKey }], request)) ?? reply(before);
  };

  return {
    plural: SCHEDULES,
    singular: 'backupschedule',
    kind,
    description:
      'The schedule of backups; at most one object, named `zone`. `to` is a directory or ' +
      "`s3://BUCKET/PREFIX`, and `secret` names the bucket's credentials. `atSeconds` counts from " +
      'midnight, UTC. `keep` is the number of backups to retain. The status has the last backup, ' +
      'the start of one that is being written (`runningSince`), the claims of which it has no consistent copy (`gaps`), the pauses of pods (`notes`), the last failure, and `isPaused` in a restored cluster until the schedule is created again.',
    spec: scheduleRequest,
    verbs: ['get', 'list', 'create', 'delete'],
    handler: async (request) => {
      const { verb, name } = request;
      if (name !== '' && name !== NAME) {
        return refuse('not-found', `the only backup schedule is named ${NAME}`);
      }
      if (verb === 'create') return set(request);
      if (verb === 'delete') return remove(request);
      const items = objects();
      if (verb === 'list') return reply({ kind: `${kind}List`, apiVersion, metadata: {}, items });
      return items.length === 0 ? refuse('not-found', 'no backups are scheduled') : reply(items[0]);
    },
  };
}
