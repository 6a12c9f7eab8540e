// Runs StorageVersionMigrations, one after the other, many objects at a time.
//
//   open migration --> next objects --> convert (async) --> write each if it has not changed --> next objects
//                           none left --> the definition forgets older versions --> Succeeded

import {
  ok,
  type LoopDefinition,
  type Result,
  type StepContext,
} from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { Convert } from '../../../objects/conversion/conversion.ts';
import type { Objects, ObjectWrite } from '../../../objects/objects.ts';
import type { DutyDefinition, DutyLock } from '../../duties/duty.ts';
import { lockCompare, loopWork } from '../../duties/duty.ts';
import {
  forgetVersions,
  nextBatch,
  openMigration,
  withMigrationStatus,
  type Batch,
} from './storage-migration.ts';

const NAME = 'storage-migration';
const KIND = 'StorageVersionMigration';
/** The delay after the conversion webhook or the store has refused. */
const RETRY_MS = 5_000;

interface MigrationArguments {
  readonly objects: Objects;
  readonly convert: Convert;
  readonly lock: DutyLock;
}

type Migration = Stored<typeof KIND>;

/** Writes one transaction in the name of the duty. */
const writeAll = ({ objects, lock }: MigrationArguments, writes: readonly ObjectWrite[]) =>
  writes.length === 0
    ? Promise.resolve(ok(undefined))
    : objects.write(
        writes,
        { compare: [lockCompare(lock)], success: [] },
        { type: 'duty', duty: NAME },
      );

/** If an object was changed meanwhile, that write already stored it in the new version. */
async function migrate(
  args: MigrationArguments,
  { kind, objects }: Batch,
): Promise<Result<unknown>> {
  const converted = await args.convert(kind, objects);
  if (!converted.ok) return converted;
  for (const object of converted.value) {
    const written = await writeAll(args, [{ type: 'update', kind: kind.id, object }]);
    const isOvertaken = !written.ok && ['conflict', 'not-found'].includes(written.error.code);
    if (!written.ok && !isOvertaken) return written;
  }
  return ok(undefined);
}

function advance(
  args: MigrationArguments,
  migration: Migration,
  ctx: StepContext,
): Promise<Result<unknown>> {
  const { view } = args.objects;
  const moment = { nowMs: ctx.clock.wallMs(), revision: view.revision() };
  const report = (...[type, message]: [Parameters<typeof withMigrationStatus>[1], string]) =>
    withMigrationStatus(migration, type, message, moment) ?? [];
  const batch = nextBatch(view, migration);
  if (typeof batch === 'string') return writeAll(args, [report('Failed', batch)].flat());
  if (batch.objects.length === 0) {
    const message = 'all objects are stored in the current storage version';
    return writeAll(
      args,
      [...forgetVersions(view, batch.kind.id), report('Succeeded', message)].flat(),
    );
  }
  const running = [report('Running', 'objects are being rewritten')].flat();
  return running.length > 0 ? writeAll(args, running) : migrate(args, batch);
}

const migrationLoop = (args: MigrationArguments): LoopDefinition => ({
  watch: ({ wake }) => [args.objects.view.watch([KIND], wake)],
  step: async (ctx) => {
    const migration = openMigration(args.objects.view);
    if (migration === undefined) return undefined;
    const done = await advance(args, migration, ctx);
    if (done.ok) return 0;
    ctx.log.warn('a storage version migration step failed; retrying', { why: done.error.message });
    return RETRY_MS;
  },
});

export const storageMigrationDuty = (objects: Objects, convert: Convert): DutyDefinition => ({
  name: NAME,
  writes: {
    custom: ['update'],
    CustomResourceDefinition: ['update-status'],
    StorageVersionMigration: ['update-status'],
  },
  need: {
    exists: () => objects.view.list(KIND).length > 0,
    watch: (changed) => objects.view.watch([KIND], changed),
  },
  spawn: loopWork(NAME, (lock) => migrationLoop({ objects, convert, lock })),
});
