// Runs StorageVersionMigrations, one after the other, many objects at a time.
//
//   open migration --> next objects --> convert (async) --> write each if it has not changed --> next objects
//                           none left --> the definition forgets older versions --> Succeeded

import { ok, type Actor, type Context, type Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { Convert } from '../../../objects/conversion/conversion.ts';
import type { Objects, ObjectWrite } from '../../../objects/objects.ts';
import type { DutyDefinition, DutyLock } from '../../duties/duty.ts';
import { lockCompare, WORK_SUPERVISION, workName } from '../../duties/duty.ts';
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

type Message =
  | { readonly type: 'reconcile' }
  | { readonly type: 'done'; readonly outcome: Result<unknown> };

interface State extends MigrationArguments {
  readonly isBusy: boolean;
  readonly unsubscribe: () => void;
}

type MigrationContext = Context<Message>;
type Migration = Stored<typeof KIND>;

/** Writes one transaction in the name of the duty. */
const writeAll = ({ objects, lock }: State, writes: readonly ObjectWrite[]) =>
  writes.length === 0
    ? Promise.resolve(ok(undefined))
    : objects.write(
        writes,
        { compare: [lockCompare(lock)], success: [] },
        { type: 'duty', duty: NAME },
      );

/** If an object was changed meanwhile, that write already stored it in the new version. */
async function migrate(state: State, { kind, objects }: Batch): Promise<Result<unknown>> {
  const converted = await state.convert(kind, objects);
  if (!converted.ok) return converted;
  for (const object of converted.value) {
    const written = await writeAll(state, [{ type: 'update', kind: kind.id, object }]);
    const isOvertaken = !written.ok && ['conflict', 'not-found'].includes(written.error.code);
    if (!written.ok && !isOvertaken) return written;
  }
  return ok(undefined);
}

function step(state: State, migration: Migration, ctx: MigrationContext): Promise<Result<unknown>> {
  const { view } = state.objects;
  const moment = { nowMs: ctx.clock.wallMs(), revision: view.revision() };
  const report = (...[type, message]: [Parameters<typeof withMigrationStatus>[1], string]) =>
    withMigrationStatus(migration, type, message, moment) ?? [];
  const batch = nextBatch(view, migration);
  if (typeof batch === 'string') return writeAll(state, [report('Failed', batch)].flat());
  if (batch.objects.length === 0) {
    const message = 'all objects are stored in the current storage version';
    return writeAll(
      state,
      [...forgetVersions(view, batch.kind.id), report('Succeeded', message)].flat(),
    );
  }
  const running = [report('Running', 'objects are being rewritten')].flat();
  return running.length > 0 ? writeAll(state, running) : migrate(state, batch);
}

function startNextStep(state: State, ctx: MigrationContext): State {
  const migration = state.isBusy ? undefined : openMigration(state.objects.view);
  if (migration === undefined) return state;
  ctx.run(
    async () => step(state, migration, ctx),
    (outcome) => ({ type: 'done', outcome }),
  );
  return { ...state, isBusy: true };
}

const migrationActor: Actor<Message, State, MigrationArguments> = {
  start: (args, ctx) => {
    ctx.self.tell({ type: 'reconcile' });
    const unsubscribe = args.objects.view.watch([KIND], () => ctx.self.tell({ type: 'reconcile' }));
    return { ...args, isBusy: false, unsubscribe };
  },
  receive: (state, message, ctx) => {
    if (message.type === 'reconcile') return startNextStep(state, ctx);
    const { outcome } = message;
    if (outcome.ok) return startNextStep({ ...state, isBusy: false }, ctx);
    ctx.log.warn('a storage version migration step failed; retrying', {
      why: outcome.error.message,
    });
    ctx.after('again', RETRY_MS, { type: 'reconcile' });
    return { ...state, isBusy: false };
  },
  stopped: ({ unsubscribe }) => unsubscribe(),
};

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
  spawn: (spawn, lock) =>
    spawn(workName(NAME, lock), migrationActor, { objects, convert, lock }, WORK_SUPERVISION),
});
