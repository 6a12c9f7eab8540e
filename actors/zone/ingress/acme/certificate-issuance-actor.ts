// The duty that obtains and renews certificates for Ingresses from an ACME authority, one at a time.
//
//   request --challenges into the store--> every proxy answers --> authority --> Secret --> every proxy serves it
//     ^--exponential backoff-- failed, with an Event on the Ingress --'

import type { Secret } from 'kubernetes-types/core/v1.d.ts';
import {
  asSkeinError,
  failed,
  ok,
  randomUuid,
  requestedWaitMs,
  wait,
} from '../../../../runtime/index.ts';
import type { LoopDefinition, Result, SkeinError, StepContext } from '../../../../runtime/index.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import { dnsResponse } from '../../../objects/global-dns/dns-challenges.ts';
import { authorityOf } from '../../../objects/ingress/acme-authority.ts';
import {
  ACME_MARK,
  ACME_NAMESPACE,
  CHALLENGES_SECRET,
} from '../../../objects/ingress/acme-challenges.ts';
import type { RouteWatch } from '../../../objects/ingress/route-watch.ts';
import type { Objects, ObjectWrite } from '../../../objects/objects.ts';
import { lockCompare, loopWork } from '../../duties/duty.ts';
import type { DutyDefinition, DutyLock } from '../../duties/duty.ts';
import { noteWrites } from '../../duties/event-notes.ts';
import type { AcmeCertificate, AcmeChallenge, AcmeClient } from './acme-client.ts';
import {
  accessTo,
  ACME_RETRY,
  acmeRequests,
  type AcmeRequest,
  ACME_ISSUER,
} from './certificate-requests.ts';
import type { CertificateZones } from './certificate-zones.ts';
import { afterCheck, afterOrder, nextStep, recordFor } from './issuance-schedule.ts';
import type { IssuanceRecord } from './issuance-schedule.ts';

const NAME = 'acme';
const ACCOUNT_SECRET = 'skein-acme-account';
/** Changes within this time are handled together, such as an Ingress and its Secret. */
const SETTLE_MS = 2_000;
/** The interval of periodic checks, needed because no event reports that a certificate is due for renewal. */
const CHECK_INTERVAL_MS = 3_600_000;
/** How long to wait so that every live peer and its proxy have the challenge responses. */
const SPREAD_MS = 2_000;

interface AcmeArguments {
  readonly objects: Objects;
  readonly client: AcmeClient;
  readonly routes: RouteWatch;
  readonly zones: CertificateZones;
  readonly lock: DutyLock;
}

interface AcmeState extends AcmeArguments {
  /** By NAMESPACE/NAME of the Secret and its hosts, so that a changed request is tried at once. */
  readonly records: Map<string, IssuanceRecord>;
  /** The omissions that have been reported in an Event. */
  reported: ReadonlySet<string>;

  /** Namespaces take turns, in the order of their names. */
  lastNamespace: string;
}

const keyOf = ({ namespace, secret, hosts, server }: AcmeRequest): string =>
  `${namespace}/${secret} ${hosts.join()} ${server}`;

function acmeLoop(args: AcmeArguments): LoopDefinition {
  const state: AcmeState = { ...args, records: new Map(), reported: new Set(), lastNamespace: '' };
  return {
    watch: ({ debounce }) => {
      const changed = (): void => debounce(SETTLE_MS);
      return [
        args.objects.view.watch(['Ingress', 'IngressClass', 'Secret'], changed),
        args.zones.watch(changed),
        args.routes.watch({ outdated: () => undefined, ready: changed, problemsChanged: changed }),
      ];
    },
    step: (ctx) => checkCertificates(state, ctx),
  };
}

/** Orders or checks one certificate. Resolves with the delay until the next one is due. */
async function checkCertificates(state: AcmeState, ctx: StepContext): Promise<number> {
  const { clock } = ctx;
  const { objects, records } = state;
  const nowMs = clock.monotonicMs();
  const all = acmeRequests(
    objects.view,
    clock.wallMs(),
    state.routes.table(),
    state.zones.canValidateByDns,
  );
  await reportOmissions(state, all, ctx);
  const requests = all
    .filter((request) => state.zones.orderedBy(request) === undefined)
    // A name under a delegated domain may resolve only once its namespace is spread, which therefore ends the backoff.
    .map((one) => ({ ...one, trigger: `${one.trigger} ${state.zones.isMirrored(one.namespace)}` }));
  const keys = new Set(requests.map(keyOf));
  for (const [key, { heldUntilMs }] of records) {
    if (!keys.has(key) && heldUntilMs <= nowMs) records.delete(key);
  }
  const steps = requests
    .filter(({ hosts }) => hosts.length > 0)
    .map((request) => ({ request, ...nextStep(request, recordOf(state, request), nowMs) }));
  const due = steps.filter(({ atMs }) => atMs <= nowMs);
  const orders = due.filter(({ action }) => action === 'order');
  const next =
    orders.find(({ request }) => `${request.namespace}/` > `${state.lastNamespace}/`) ??
    orders[0] ??
    due[0];
  if (next === undefined)
    return steps.reduce((ms, { atMs }) => Math.min(ms, atMs - nowMs), CHECK_INTERVAL_MS);
  await (next.action === 'check' ? checkRenewal : orderCertificate)(state, next.request, ctx);
  return 0;
}

const recordOf = ({ records }: AcmeState, request: AcmeRequest): IssuanceRecord =>
  recordFor(request, records.get(keyOf(request)));

/** Writes an Event about each Ingress with hosts for which this zone orders nothing. */
async function reportOmissions(
  state: AcmeState,
  requests: readonly AcmeRequest[],
  ctx: StepContext,
): Promise<void> {
  // An Ingress has one Event for each reason, so all its hosts share a message.
  const byIngress = new Map<string | undefined, readonly AcmeRequest[]>();
  for (const request of requests) {
    const { uid } = request.ingress.metadata;
    byIngress.set(uid, [...(byIngress.get(uid) ?? []), request]);
  }
  const notes = [...byIngress].flatMap(([uid, its]) => {
    const wildcards = its.flatMap((request) => request.wildcards).join(', ');
    const home = its
      .map((request) => (request.isDue ? state.zones.orderedBy(request) : undefined))
      .find(Boolean);
    if (wildcards === '' && home === undefined) return [];
    const [reason, message] =
      wildcards === ''
        ? ([
            'CertificateAwaited',
            `the home zone ${home} orders the certificate for all zones: its IngressClass must name the ACME server, too`,
          ] as const)
        : ([
            'CertificateNotAsked',
            `no certificate is requested for ${wildcards}, because a wildcard needs a delegated domain that serves this namespace: see skein dns add, list the hosts by name, or put your own certificate into the Secret`,
          ] as const);
    return [{ id: `${uid} ${message}`, request: its[0]!, reason, message }];
  });
  const fresh = notes.filter(({ id }) => !state.reported.has(id));
  state.reported = new Set(notes.map(({ id }) => id));
  for (const { request, reason, message } of fresh)
    await note(state, request, reason, message, ctx);
}

const asFailure = (error: unknown): Result<never> => failed(asSkeinError(error));

async function checkRenewal(
  state: AcmeState,
  request: AcmeRequest,
  ctx: StepContext,
): Promise<void> {
  const access = accessTo(request, state.objects.view);
  const outcome = access.ok
    ? await state.client
        .renewalWindow(access.value, request.certificate!, ctx.signal)
        .catch(asFailure)
    : access;
  if (!outcome.ok) {
    const fields = { hosts: request.hosts.join(', '), why: outcome.error.message };
    ctx.log.warn('cannot read the renewal information of a certificate', fields);
  }
  const now = { wallMs: ctx.clock.wallMs(), monotonicMs: ctx.clock.monotonicMs() };
  const window = outcome.ok ? outcome.value : undefined;
  const record = afterCheck(recordOf(state, request), request, window, now, ctx.random.float());
  state.records.set(keyOf(request), record);
}

async function orderCertificate(
  state: AcmeState,
  request: AcmeRequest,
  ctx: StepContext,
): Promise<void> {
  state.lastNamespace = request.namespace;
  const outcome = await obtain(state, request, ctx).catch(asFailure);
  const error = outcome.ok ? undefined : outcome.error;
  const record = afterOrder(recordOf(state, request), request, error, ctx.clock.monotonicMs());
  state.records.set(keyOf(request), record);
  const hosts = request.hosts.join(', ');
  if (error === undefined) {
    const secret = `${request.namespace}/${request.secret}`;
    ctx.log.info('a certificate has come from the ACME server', { hosts, secret });
  } else {
    const why = error.message;
    ctx.log.warn('no certificate has come from the ACME server; retrying', { hosts, why });
  }
}

async function obtain(
  args: AcmeArguments,
  request: AcmeRequest,
  ctx: StepContext,
): Promise<Result<void>> {
  const { client } = args;
  const key = await accountKey(args, request, ctx);
  if (!key.ok) return key;
  const access = accessTo(request, args.objects.view);
  const publishChallenges = async (challenges: readonly AcmeChallenge[]): Promise<Result<void>> => {
    if (challenges.length === 0) return ok(undefined);
    const data = Object.fromEntries(
      challenges.map(({ token, answer, wildcard }) =>
        wildcard === undefined ? [token, answer] : dnsResponse(wildcard, token, answer),
      ),
    );
    const put = await putSecret(args, ACME_NAMESPACE, CHALLENGES_SECRET, 'Opaque', data, ctx);
    if (!put.ok) return put;
    const { namespace } = request;
    if (args.zones.isMirrored(namespace)) {
      const copy = await putSecret(args, namespace, CHALLENGES_SECRET, 'Opaque', data, ctx);
      if (!copy.ok) return copy;
      const { resourceVersion } =
        args.objects.view.get('Secret', namespace, CHALLENGES_SECRET)?.metadata ?? {};
      await args.zones.mirrored(namespace, Number(resourceVersion ?? 0), ctx.clock);
    }
    await wait(ctx.clock, SPREAD_MS);
    return put;
  };
  const { hosts, certificate } = request;
  const ordered = access.ok
    ? await client.order(access.value, key.value, hosts, publishChallenges, ctx.signal, certificate)
    : access;
  const stored = ordered.ok ? await storeCertificate(args, request, ordered.value, ctx) : ordered;
  const message = stored.ok
    ? `Secret ${request.secret} has a certificate for ${request.hosts.join(', ')}`
    : `${stored.error.message} (${retryHint(stored.error)})`;
  await note(args, request, stored.ok ? 'CertificateIssued' : 'CertificateFailed', message, ctx);
  return stored;
}

function retryHint(error: SkeinError): string {
  const minutes = Math.ceil(requestedWaitMs(error) / 60_000);
  return minutes > 0
    ? `the authority allows a retry in ${minutes} min`
    : `to retry at once, give the annotation ${ACME_RETRY} of the Ingress a new value`;
}

const storeCertificate = (
  args: AcmeArguments,
  { namespace, secret, server }: AcmeRequest,
  { chain, key }: AcmeCertificate,
  ctx: StepContext,
): Promise<Result<void>> =>
  putSecret(
    args,
    namespace,
    secret,
    'kubernetes.io/tls',
    { 'tls.crt': chain, 'tls.key': key },
    ctx,
    {
      [ACME_ISSUER]: server,
    },
  );

/** There is one account for each authority, whichever peer holds this duty. */
async function accountKey(
  args: AcmeArguments,
  { server }: AcmeRequest,
  ctx: StepContext,
): Promise<Result<string>> {
  const host = new URL(server).hostname.replace(/[^a-z0-9.-]/g, '-');
  // The bracket that closes an IPv6 address would end the name with a dash.
  const name = `${ACCOUNT_SECRET}-${host.endsWith('-') ? `${host}ipv6` : host}`;
  const known = args.objects.view.get('Secret', ACME_NAMESPACE, name)?.data?.['key'];
  if (known !== undefined) return ok(Buffer.from(known, 'base64').toString());
  const key = args.client.createKey();
  const put = await putSecret(args, ACME_NAMESPACE, name, 'Opaque', { key }, ctx);
  return put.ok ? ok(key) : put;
}

async function putSecret(
  args: AcmeArguments,
  namespace: string,
  name: string,
  type: string,
  texts: Readonly<Record<string, string>>,
  { clock, random }: StepContext,
  annotations?: Readonly<Record<string, string>>,
): Promise<Result<void>> {
  const entries = Object.entries(texts);
  const data = Object.fromEntries(
    entries.map(([key, text]) => [key, Buffer.from(text).toString('base64')]),
  );
  const old = args.objects.view.get('Secret', namespace, name);
  const noted = annotations && { annotations: { ...old?.metadata.annotations, ...annotations } };
  if (old !== undefined) {
    const object = { ...old, metadata: { ...old.metadata, ...noted }, data };
    return write(args, [{ type: 'update', kind: 'Secret', object }]);
  }
  const metadata = { name, namespace, labels: { [ACME_MARK]: 'true' }, ...noted };
  const given: Secret = { metadata, type, data };
  const made = prepareCreate('Secret', given, { nowMs: clock.wallMs(), uid: randomUuid(random) });
  if (!made.ok) throw new Error(`Secret ${namespace}/${name} is not valid: ${made.message}`);
  return write(args, [{ type: 'create', kind: 'Secret', object: made.object }]);
}

async function note(
  args: AcmeArguments,
  { ingress }: AcmeRequest,
  reason: 'CertificateIssued' | 'CertificateAwaited' | 'CertificateFailed' | 'CertificateNotAsked',
  message: string,
  { clock, random }: StepContext,
): Promise<void> {
  const type =
    reason === 'CertificateIssued' || reason === 'CertificateAwaited' ? 'Normal' : 'Warning';
  const notes = [{ kind: 'Ingress', about: ingress, type, reason, message }] as const;
  const moment = { nowMs: clock.wallMs(), random };
  await write(args, noteWrites(args.objects.view, notes, NAME, moment));
}

async function write(
  { objects, lock }: AcmeArguments,
  writes: readonly ObjectWrite[],
): Promise<Result<void>> {
  if (writes.length === 0) return ok(undefined);
  const also = { compare: [lockCompare(lock)], success: [] };
  const written = await objects.write(writes, also, { type: 'duty', duty: NAME });
  return written.ok ? ok(undefined) : written;
}

export const acmeDuty = (
  objects: Objects,
  client: AcmeClient,
  routes: RouteWatch,
  zones: CertificateZones,
): DutyDefinition => ({
  name: NAME,
  writes: { Secret: ['create', 'update'] },
  need: {
    exists: () => objects.view.list('IngressClass').some((one) => authorityOf(one) !== undefined),
    watch: (changed) => objects.view.watch(['IngressClass'], changed),
  },
  spawn: loopWork(NAME, (lock) => acmeLoop({ objects, client, routes, zones, lock })),
});
