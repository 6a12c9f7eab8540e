// The duty that creates the front-proxy Secret, and renews it before its certificate expires.

import { failed, ok, randomUuid, SkeinError } from '../../../../runtime/index.ts';
import type { LoopDefinition, Result, StepContext } from '../../../../runtime/index.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import type { Objects, ObjectWrite } from '../../../objects/objects.ts';
import { FRONT_PROXY, frontProxySecret } from '../../../objects/routing/services/front-proxy.ts';
import { lockCompare, loopWork } from '../../duties/duty.ts';
import type { DutyDefinition, DutyLock } from '../../duties/duty.ts';
import type { Stored } from '../../../kinds/kinds.ts';

const NAME = 'front-proxy';
const DAY_MS = 86_400_000;
/** A peer that is starting has more urgent work than generating keys. */
const START_DELAY_MS = 2_000;
/** The delay after a failure, such as when the encryption keys for Secrets are still missing. */
const RETRY_MS = 5_000;

/** The data of the Secret; undefined if the data of `old` is still valid. */
export type MakeFrontProxyKeys = (
  old: Stored<'Secret'> | undefined,
  nowMs: number,
) => Promise<Record<string, string> | undefined>;

interface FrontProxyArguments {
  readonly objects: Objects;
  readonly make: MakeFrontProxyKeys;
  readonly lock: DutyLock;
}

async function ensureSecret(
  { objects, make, lock }: FrontProxyArguments,
  ctx: StepContext,
): Promise<Result<unknown>> {
  const { namespace, name } = FRONT_PROXY;
  const found = objects.view.get('Secret', namespace, name);
  const old = frontProxySecret(objects.view);
  if (found !== undefined && old === undefined) {
    return failed(new SkeinError('unavailable', 'this peer cannot decrypt Secrets yet'));
  }
  const nowMs = ctx.clock.wallMs();
  const data = await make(old, nowMs);
  if (data === undefined) return ok(undefined);
  const write = ((): ObjectWrite => {
    if (old !== undefined) return { type: 'update', kind: 'Secret', object: { ...old, data } };
    const given = { metadata: { namespace, name }, type: 'kubernetes.io/tls', data };
    const made = prepareCreate('Secret', given, { nowMs, uid: randomUuid(ctx.random) });
    if (!made.ok) throw new Error(`the front-proxy Secret is not valid: ${made.message}`);
    return { type: 'create', kind: 'Secret', object: made.object };
  })();
  const also = { compare: [lockCompare(lock)], success: [] };
  return objects.write([write], also, { type: 'duty', duty: NAME });
}

const frontProxyLoop = (args: FrontProxyArguments): LoopDefinition => ({
  startAfterMs: START_DELAY_MS,
  watch: ({ wake }) => [
    args.objects.view.watch(['Secret'], ({ key }) => {
      if (key.name === FRONT_PROXY.name && key.namespace === FRONT_PROXY.namespace) wake();
    }),
  ],
  step: async (ctx) => {
    const outcome = await ensureSecret(args, ctx);
    if (outcome.ok) return DAY_MS;
    ctx.log.debug('failed to write the front-proxy Secret; retrying', {
      why: outcome.error.message,
    });
    return RETRY_MS;
  },
});

export const frontProxyDuty = (objects: Objects, make: MakeFrontProxyKeys): DutyDefinition => ({
  name: NAME,
  writes: { Secret: ['create', 'update'] },
  refuse: ({ kind, namespace, name }) =>
    kind !== 'Secret' || (namespace === FRONT_PROXY.namespace && name === FRONT_PROXY.name)
      ? undefined
      : `the duty ${NAME} may not write any other Secret`,
  spawn: loopWork(NAME, (lock) => frontProxyLoop({ objects, make, lock })),
});
