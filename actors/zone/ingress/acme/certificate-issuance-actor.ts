// The duty that obtains and renews certificates for Ingresses from an ACME authority, one at a time.
//
//   request --challenges into the store--> every proxy answers --> authority --> Secret --> every proxy serves it
//     ^--exponential backoff-- failed, with an Event on the Ingress --'

import type { Secret } from 'kubernetes-types/core/v1.d.ts';
import { ok, randomUuid, wait } from '../../../../runtime/index.ts';
import type { Actor, Clock, Context, Random, Result } from '../../../../runtime/index.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import { authorityOf } from '../../../objects/ingress/acme-authority.ts';
import { ACME_NAMESPACE, CHALLENGES_SECRET } from '../../../objects/ingress/acme-challenges.ts';
import type { RouteWatch } from '../../../objects/ingress/route-watch.ts';
import type { Objects, ObjectWrite } from '../../../objects/objects.ts';
import { fenceCompare, WORK_SUPERVISION, workName } from '../../duties/duty.ts';
import type { DutyDefinition, Fence } from '../../duties/duty.ts';
import { noteWrites } from '../../duties/event-notes.ts';
import type { AcmeCertificate, AcmeChallenge, AcmeClient } from './acme-client.ts';
import { ACME_MARK, acmeRequests } from './certificate-requests.ts';
import type { AcmeRequest } from './certificate-requests.ts';

const NAME = 'acme';
const ACCOUNT_SECRET = 'skein-acme-account';
/** Changes within this time are handled together, such as an Ingress and its Secret. */
const SETTLE_MS = 2_000;
/** The interval of periodic checks, needed because no event reports that a certificate is due for renewal. */
const CHECK_INTERVAL_MS = 3_600_000;
/** The backoff after a failure. Authorities rate-limit clients that ask too often. */
const RETRY_MS = 60_000;
const RETRY_LIMIT_MS = 6 * 3_600_000;
/** How long to wait so that every live peer and its proxy have the challenge responses. */
const SPREAD_MS = 2_000;

interface AcmeArguments {
  readonly objects: Objects;
  readonly client: AcmeClient;
  readonly routes: RouteWatch;
  readonly fence: Fence;
}

type AcmeMessage =
  | { readonly type: 'changed' }
  | { readonly type: 'look' }
  | { readonly type: 'done'; readonly request: AcmeRequest; readonly outcome: Result<void> };

interface Backoff {
  readonly failures: number;
  readonly untilMs: number;
}

interface AcmeState extends AcmeArguments {
  /** The backoffs, by NAMESPACE/NAME of the Secret and its hosts, so that a changed request is tried at once. */
  readonly rests: Map<string, Backoff>;
  readonly stop: () => void;
  /** Namespaces take turns, in the order of their names. */
  lastNamespace: string;
  isBusy: boolean;
}

type Ctx = Context<AcmeMessage>;

const keyOf = ({ namespace, secret, hosts, server }: AcmeRequest): string =>
  `${namespace}/${secret} ${hosts.join()} ${server}`;

const acmeActor: Actor<AcmeMessage, AcmeState, AcmeArguments> = {
  start: (args, ctx) => {
    const kinds = ['Ingress', 'IngressClass', 'Secret'] as const;
    const changed = (): void => ctx.self.tell({ type: 'changed' });
    const stops = [
      args.objects.view.watch(kinds, changed),
      args.routes.watch({ outdated: () => undefined, problemsChanged: changed }),
    ];
    const stop = (): void => stops.forEach((one) => one());
    ctx.self.tell({ type: 'look' });
    return { ...args, rests: new Map(), stop, lastNamespace: '', isBusy: false };
  },
  receive: (state, message, ctx) => {
    if (message.type === 'changed') ctx.after('look', SETTLE_MS, { type: 'look' });
    else if (message.type === 'look') checkCertificates(state, ctx);
    else done(state, message, ctx);
    return state;
  },
  stopped: ({ stop }) => stop(),
};

function checkCertificates(state: AcmeState, ctx: Ctx): void {
  if (state.isBusy) return;
  const nowMs = ctx.clock.monotonicMs();
  const requests = acmeRequests(state.objects.view, ctx.clock.wallMs(), state.routes.table());
  const untilMs = (request: AcmeRequest): number => state.rests.get(keyOf(request))?.untilMs ?? 0;
  const due = requests.filter((request) => untilMs(request) <= nowMs);
  const next = due.find(({ namespace }) => `${namespace}/` > `${state.lastNamespace}/`) ?? due[0];
  if (next === undefined) {
    const soonestMs = requests.reduce(
      (ms, request) => Math.min(ms, untilMs(request) - nowMs),
      CHECK_INTERVAL_MS,
    );
    ctx.after('look', soonestMs, { type: 'look' });
    return;
  }
  state.isBusy = true;
  state.lastNamespace = next.namespace;
  const { clock, random } = ctx;
  ctx.run(
    (signal) => obtain(state, next, { clock, random, signal }),
    (outcome) => ({ type: 'done', request: next, outcome }),
  );
}

function done(
  state: AcmeState,
  { request, outcome }: Extract<AcmeMessage, { type: 'done' }>,
  ctx: Ctx,
): void {
  state.isBusy = false;
  const [key, hosts] = [keyOf(request), request.hosts.join(', ')];
  if (outcome.ok) {
    state.rests.delete(key);
    ctx.log.info('a certificate has come from the ACME server', {
      hosts,
      secret: `${request.namespace}/${request.secret}`,
    });
  } else {
    const failures = (state.rests.get(key)?.failures ?? 0) + 1;
    const restMs = Math.min(RETRY_LIMIT_MS, RETRY_MS * 2 ** (failures - 1));
    state.rests.set(key, { failures, untilMs: ctx.clock.monotonicMs() + restMs });
    ctx.log.warn('no certificate has come from the ACME server; retrying', {
      hosts,
      why: outcome.error.message,
    });
  }
  ctx.self.tell({ type: 'look' });
}

interface IssuanceDependencies {
  readonly clock: Clock;
  readonly random: Random;
  readonly signal: AbortSignal;
}

async function obtain(
  args: AcmeArguments,
  request: AcmeRequest,
  means: IssuanceDependencies,
): Promise<Result<void>> {
  const { client } = args;
  const key = await accountKey(args, request, means);
  if (!key.ok) return key;
  const publishChallenges = async (challenges: readonly AcmeChallenge[]): Promise<Result<void>> => {
    if (challenges.length === 0) return ok(undefined);
    const data = Object.fromEntries(challenges.map(({ token, answer: text }) => [token, text]));
    const put = await putSecret(args, ACME_NAMESPACE, CHALLENGES_SECRET, 'Opaque', data, means);
    if (put.ok) await wait(means.clock, SPREAD_MS);
    return put;
  };
  const ordered = await client.order(
    request,
    key.value,
    request.hosts,
    publishChallenges,
    means.signal,
  );
  const stored = ordered.ok ? await storeCertificate(args, request, ordered.value, means) : ordered;
  const message = stored.ok
    ? `Secret ${request.secret} has a certificate for ${request.hosts.join(', ')}`
    : stored.error.message;
  await note(args, request, stored.ok, message, means);
  return stored;
}

const storeCertificate = (
  args: AcmeArguments,
  { namespace, secret }: AcmeRequest,
  { chain, key }: AcmeCertificate,
  means: IssuanceDependencies,
): Promise<Result<void>> =>
  putSecret(
    args,
    namespace,
    secret,
    'kubernetes.io/tls',
    { 'tls.crt': chain, 'tls.key': key },
    means,
  );

/** There is one account for each authority, whichever peer holds this duty. */
async function accountKey(
  args: AcmeArguments,
  { server }: AcmeRequest,
  means: IssuanceDependencies,
): Promise<Result<string>> {
  const name = `${ACCOUNT_SECRET}-${new URL(server).hostname.replace(/[^a-z0-9.-]/g, '-')}`;
  const known = args.objects.view.get('Secret', ACME_NAMESPACE, name)?.data?.['key'];
  if (known !== undefined) return ok(Buffer.from(known, 'base64').toString());
  const key = args.client.createKey();
  const put = await putSecret(args, ACME_NAMESPACE, name, 'Opaque', { key }, means);
  return put.ok ? ok(key) : put;
}

async function putSecret(
  args: AcmeArguments,
  namespace: string,
  name: string,
  type: string,
  texts: Readonly<Record<string, string>>,
  { clock, random }: IssuanceDependencies,
): Promise<Result<void>> {
  const entries = Object.entries(texts);
  const data = Object.fromEntries(
    entries.map(([key, text]) => [key, Buffer.from(text).toString('base64')]),
  );
  const old = args.objects.view.get('Secret', namespace, name);
  if (old !== undefined)
    return write(args, [{ type: 'update', kind: 'Secret', object: { ...old, data } }]);
  const metadata = { name, namespace, labels: { [ACME_MARK]: 'true' } };
  const given: Secret = { metadata, type, data };
  const made = prepareCreate('Secret', given, { nowMs: clock.wallMs(), uid: randomUuid(random) });
  if (!made.ok) throw new Error(`Secret ${namespace}/${name} is not valid: ${made.message}`);
  return write(args, [{ type: 'create', kind: 'Secret', object: made.object }]);
}

async function note(
  args: AcmeArguments,
  { ingress }: AcmeRequest,
  isWell: boolean,
  message: string,
  { clock, random }: IssuanceDependencies,
): Promise<void> {
  const [type, reason] = isWell
    ? (['Normal', 'CertificateIssued'] as const)
    : (['Warning', 'CertificateFailed'] as const);
  const notes = [{ kind: 'Ingress', about: ingress, type, reason, message }] as const;
  const moment = { nowMs: clock.wallMs(), random };
  await write(args, noteWrites(args.objects.view, notes, NAME, moment));
}

async function write(
  { objects, fence }: AcmeArguments,
  writes: readonly ObjectWrite[],
): Promise<Result<void>> {
  if (writes.length === 0) return ok(undefined);
  const also = { compare: [fenceCompare(fence)], success: [] };
  const written = await objects.write(writes, also, { type: 'duty', duty: NAME });
  return written.ok ? ok(undefined) : written;
}

export const acmeDuty = (
  objects: Objects,
  client: AcmeClient,
  routes: RouteWatch,
): DutyDefinition => ({
  name: NAME,
  writes: { Secret: ['create', 'update'] },
  need: {
    exists: () => objects.view.list('IngressClass').some((one) => authorityOf(one) !== undefined),
    watch: (changed) => objects.view.watch(['IngressClass'], changed),
  },
  spawn: (spawn, fence) =>
    spawn(workName(NAME, fence), acmeActor, { objects, client, routes, fence }, WORK_SUPERVISION),
});
