// The duty that fills Secrets of type kubernetes.io/service-account-token, and deletes them with their account.
//
//   a Secret, its account or the cluster's authority changes --> queued --> signed and written, one Secret at a time

import type { Store } from '../../../../consensus/index.ts';
import { failed, ok, SkeinError, spawnQueue } from '../../../../runtime/index.ts';
import type { QueueDefinition, Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import type { ObjectChange, Objects, ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import type { AccountTokens } from '../../../objects/pki/account-claims.ts';
import { ACCOUNT_NAME_KEY, isTokenSecret } from '../../../objects/pki/token-secret.ts';
import { isClosed } from '../../../objects/store/sealing/closed-secret.ts';
import { deletionOf, isEnding } from '../../../objects/finalizers.ts';
import { parseWorkKey, workKeyOf, type Moment } from '../../duties/controller.ts';
import { lockCompare, workName } from '../../duties/duty.ts';
import type { DutyDefinition, DutyNeed, DutyLock } from '../../duties/duty.ts';
import { noteWrites } from '../../duties/event-notes.ts';
import { clusterRecord } from '../records.ts';
import { filledSecret, stepFor } from './token-secret-step.ts';

const NAME = 'token-secrets';
const RETRY_MS = 2_000;

export interface TokenSecretDependencies {
  readonly store: Pick<Store, 'view' | 'watch'>;
  readonly objects: Objects;
  readonly tokens: AccountTokens;
  /** The API's CA certificate in PEM. */
  readonly authority: () => string;
}

interface TokenSecretOptions extends TokenSecretDependencies {
  readonly lock: DutyLock;
}

/** The type of a Secret is unknown until this peer can decrypt it. */
const mayBeTokenSecret = (secret: Stored<'Secret'> | undefined): boolean =>
  secret !== undefined && (isTokenSecret(secret) || isClosed(secret));

function changedSecrets(
  { kind, key }: ObjectChange,
  view: ObjectView,
): readonly Stored<'Secret'>[] {
  if (kind === 'Secret') return [view.get('Secret', key.namespace, key.name) ?? []].flat();
  return view
    .list('Secret', key.namespace)
    .filter(({ metadata }) => metadata.annotations?.[ACCOUNT_NAME_KEY] === key.name);
}

/** The writes that the Secret needs. Errors: those of signing. */
async function writesFor(
  secret: Stored<'Secret'>,
  { objects: { view }, tokens, authority }: TokenSecretOptions,
  moment: Moment,
): Promise<Result<readonly ObjectWrite[]>> {
  const step = stepFor(secret, view, tokens, moment);
  if (step.type === 'wait') {
    const message = `the Secret gets its token once the ServiceAccount ${JSON.stringify(step.account)} exists`;
    const note = { kind: 'Secret', about: secret, type: 'Warning', message } as const;
    return ok(noteWrites(view, [{ ...note, reason: 'ServiceAccountNotFound' }], NAME, moment));
  }
  if (step.type === 'delete') return ok([deletionOf('Secret', secret, moment.nowMs)]);
  const token = step.type === 'keep' ? ok(step.token) : await tokens.sign(step.claims);
  if (!token.ok) return token;
  // Writing such a token would only start the next signing.
  if (tokens.read(token.value) === undefined || tokens.isAgeing?.(token.value) === true) {
    return failed(new SkeinError('unavailable', 'the token was signed by an outdated authority'));
  }
  const { accountUid } = step;
  const object = filledSecret(secret, { token: token.value, accountUid, authority: authority() });
  return ok(sameJson(object, secret) ? [] : [{ type: 'update', kind: 'Secret', object }]);
}

async function reconcile(
  options: TokenSecretOptions,
  key: string,
  moment: Moment,
): Promise<Result<unknown>> {
  const { objects, lock } = options;
  const { namespace, name } = parseWorkKey(key);
  const secret = objects.view.get('Secret', namespace, name);
  if (secret === undefined || isEnding(secret)) return ok(undefined);
  if (isClosed(secret)) return failed(new SkeinError('unavailable', 'cannot decrypt it yet'));
  if (!isTokenSecret(secret)) return ok(undefined);
  const writes = await writesFor(secret, options, moment);
  if (!writes.ok || writes.value.length === 0) return writes;
  const also = { compare: [lockCompare(lock)], success: [] };
  return objects.write(writes.value, also, { type: 'duty', duty: NAME });
}

function tokenSecretQueue(options: TokenSecretOptions): QueueDefinition {
  let quietUntilMs = -Infinity;
  return {
    watch: (enqueue) => {
      const { view } = options.objects;
      const enqueueAll = (secrets: readonly Stored<'Secret'>[]): void => {
        for (const secret of secrets.filter(mayBeTokenSecret)) enqueue(workKeyOf(secret));
      };
      enqueueAll(view.list('Secret'));
      return [
        view.watch(['Secret', 'ServiceAccount'], (change) =>
          enqueueAll(changedSecrets(change, view)),
        ),
        clusterRecord.watch(options.store, () => enqueueAll(view.list('Secret'))),
      ];
    },
    step: async (key, { clock, random, log }) => {
      const done = await reconcile(options, key, { nowMs: clock.wallMs(), random });
      if (done.ok) return [];
      // Without the encryption keys every Secret fails, so one warning stands for each round of retries.
      if (clock.monotonicMs() >= quietUntilMs) {
        log.warn('failed to fill a token Secret; retrying', {
          secret: key,
          why: done.error.message,
        });
        quietUntilMs = clock.monotonicMs() + RETRY_MS;
      }
      return [key];
    },
    retryMs: RETRY_MS,
  };
}

function needOf(view: ObjectView): DutyNeed {
  let isNeeded: boolean | undefined;
  return {
    exists: () => (isNeeded ??= view.list('Secret').some(mayBeTokenSecret)),
    watch: (changed) =>
      view.watch(['Secret'], ({ key }) => {
        if (isNeeded === true || !mayBeTokenSecret(view.get('Secret', key.namespace, key.name)))
          return;
        isNeeded = true;
        changed();
      }),
  };
}

export const tokenSecretDuty = (deps: TokenSecretDependencies): DutyDefinition => ({
  name: NAME,
  writes: { Secret: ['update', 'delete'] },
  refuse: ({ namespace, name }) =>
    mayBeTokenSecret(deps.objects.view.get('Secret', namespace, name))
      ? undefined
      : `the duty ${NAME} writes only Secrets that hold a ServiceAccount's token`,
  need: needOf(deps.objects.view),
  spawn: (spawn, lock) =>
    spawnQueue(spawn, workName(NAME, lock), tokenSecretQueue({ ...deps, lock })).ref,
});
