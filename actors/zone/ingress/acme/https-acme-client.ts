// The ACME client: orders certificates from an authority over HTTPS.
//
//   directory -> account -> order -> each host: challenge answered, validated -> order finalized -> certificate

import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  sign,
  webcrypto,
} from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { asSkeinError, failed, ok, SkeinError, wait } from '../../../../runtime/index.ts';
import type { Clock, Result } from '../../../../runtime/index.ts';
import { x509Library } from '../../../objects/pki/x509-library.ts';
import type { AcmeCertificate, AcmeChallenge, AcmeClient } from './acme-client.ts';
import type { AcmeAuthority } from '../../../objects/ingress/acme-authority.ts';

/** How long an authority may take to validate a host, or to sign. */
const ORDER_TIMEOUT_MS = 180_000;
const POLL_INTERVAL_MS = 2_000;
const RESPONSE_TIMEOUT_MS = 30_000;
/** Retry on `badNonce` (RFC 8555, section 6.5). */
const TRIES = 5;
const PENDING_STATUSES = ['pending', 'ready', 'processing'];
/**
 * The maximum clock skew against the ACME server. With more skew, new certificates would look old and be ordered again
 * and again.
 */
const CLOCK_LIMIT_MS = 86_400_000;
const BAD_NONCE = 'urn:ietf:params:acme:error:badNonce';
const RESPONSE_LIMIT_BYTES = 1 << 20;

interface Directory {
  readonly newNonce: string;
  readonly newAccount: string;
  readonly newOrder: string;
}
interface Order {
  readonly status: string;
  readonly authorizations: readonly string[];
  readonly finalize: string;
  readonly certificate?: string;
  readonly error?: Problem;
}
interface Authorization {
  readonly status: string;
  readonly identifier: { readonly value: string };
  readonly challenges: readonly {
    readonly type: string;
    readonly url: string;
    readonly token: string;
    readonly error?: Problem;
  }[];
}
interface Problem {
  readonly type?: string;
  readonly detail?: string;
}

interface AcmeResponse {
  readonly text: string;
  /** The Location header: the URL of the created object. */
  readonly place: string;
}

const encode = (value: string | Uint8Array): string => Buffer.from(value).toString('base64url');

interface Session {
  /** Sends a request signed with the account's key. Without content, it is a POST-as-GET. */
  readonly ask: (url: string, content?: object) => Promise<AcmeResponse>;
  /** The thumbprint of the account key, with which each challenge response ends. */
  readonly print: string;
}

export function createHttpsAcmeClient(clock: Clock): AcmeClient {
  return {
    createKey: () =>
      generateKeyPairSync('ec', { namedCurve: 'P-256' })
        .privateKey.export({ type: 'pkcs8', format: 'pem' })
        .toString(),
    order: async (authority, accountKey, hosts, response, signal) => {
      try {
        const limit = AbortSignal.any([signal, AbortSignal.timeout(ORDER_TIMEOUT_MS)]);
        const directory = await readDirectory(authority.server, clock, limit);
        const session = await openAccount(
          authority,
          directory,
          createPrivateKey(accountKey),
          limit,
        );
        return await order(session, directory, hosts, response, clock, limit);
      } catch (error) {
        return failed(asSkeinError(error));
      }
    },
  };
}

async function readDirectory(url: string, clock: Clock, signal: AbortSignal): Promise<Directory> {
  const response = await fetch(url, {
    signal: AbortSignal.any([signal, AbortSignal.timeout(RESPONSE_TIMEOUT_MS)]),
  });
  if (!response.ok)
    throw new SkeinError('unavailable', `${url} responded with status ${response.status}`);
  const offMs = clock.wallMs() - Date.parse(response.headers.get('date') ?? '');
  if (Math.abs(offMs) > CLOCK_LIMIT_MS) {
    const days = Math.round(Math.abs(offMs) / 86_400_000);
    const direction = offMs > 0 ? 'ahead' : 'behind';
    const why = `the clock of this machine is ${days} days ${direction} of the certificate authority's: no certificate is requested until you correct it`;
    throw new SkeinError('unavailable', why);
  }
  return (await response.json()) as Directory;
}

async function openAccount(
  { email }: AcmeAuthority,
  { newNonce, newAccount }: Directory,
  key: KeyObject,
  signal: AbortSignal,
): Promise<Session> {
  const { crv, kty, x, y } = createPublicKey(key).export({ format: 'jwk' });
  // The key's thumbprint is the hash of its members in this order (RFC 7638).
  const jwk = { crv, kty, x, y };
  const known: { account?: string } = {};
  let number: string | undefined;
  const send = async (url: string, content: object | undefined): Promise<Response> => {
    number ??=
      (await fetch(newNonce, { method: 'HEAD', signal })).headers.get('replay-nonce') ?? '';
    const identity = known.account === undefined ? { jwk } : { kid: known.account };
    const head = encode(JSON.stringify({ alg: 'ES256', nonce: number, url, ...identity }));
    const payload = content === undefined ? '' : encode(JSON.stringify(content));
    const signature = sign('sha256', Buffer.from(`${head}.${payload}`), {
      key,
      dsaEncoding: 'ieee-p1363',
    });
    const response = await fetch(url, {
      method: 'POST',
      headers: { 'content-type': 'application/jose+json' },
      body: JSON.stringify({ protected: head, payload, signature: encode(signature) }),
      signal: AbortSignal.any([signal, AbortSignal.timeout(RESPONSE_TIMEOUT_MS)]),
    });
    number = response.headers.get('replay-nonce') ?? undefined;
    return response;
  };
  const ask: Session['ask'] = async (url, content) => {
    for (let left = TRIES; ; left--) {
      const response = await send(url, content);
      const text = (await response.text()).slice(0, RESPONSE_LIMIT_BYTES);
      if (response.ok) return { text, place: response.headers.get('location') ?? '' };
      const problem = problemIn(text);
      if (problem.type !== BAD_NONCE || left === 0) throw refusal(problem, response.status);
    }
  };
  const contact = email === undefined ? {} : { contact: [`mailto:${email}`] };
  known.account = (await ask(newAccount, { termsOfServiceAgreed: true, ...contact })).place;
  return { ask, print: encode(createHash('sha256').update(JSON.stringify(jwk)).digest()) };
}

function problemIn(text: string): Problem {
  try {
    return JSON.parse(text) as Problem;
  } catch {
    return {};
  }
}

const refusal = ({ detail }: Problem, status: number): SkeinError =>
  new SkeinError(
    status >= 500 ? 'unavailable' : 'forbidden',
    `the certificate authority refused the request: ${detail ?? `status ${status}`}`,
  );

async function order(
  { ask, print }: Session,
  { newOrder }: Directory,
  hosts: readonly string[],
  response: (challenges: readonly AcmeChallenge[]) => Promise<Result<void>>,
  clock: Clock,
  signal: AbortSignal,
): Promise<Result<AcmeCertificate>> {
  /** Polls the object until it is no longer pending. */
  const settled = async <T extends { readonly status: string }>(url: string): Promise<T> => {
    for (;;) {
      const seen = JSON.parse((await ask(url)).text) as T;
      if (!PENDING_STATUSES.includes(seen.status)) return seen;
      signal.throwIfAborted();
      await wait(clock, POLL_INTERVAL_MS);
    }
  };
  const identifiers = hosts.map((value) => ({ type: 'dns', value }));
  const made = await ask(newOrder, { identifiers });
  const wanted = JSON.parse(made.text) as Order;
  const open: (AcmeChallenge & { readonly url: string; readonly at: string })[] = [];
  for (const at of wanted.authorizations) {
    const { status, challenges, identifier } = JSON.parse((await ask(at)).text) as Authorization;
    // The authority remembers hosts that it has validated recently.
    if (status === 'valid') continue;
    const challenge = challenges.find(({ type }) => type === 'http-01');
    if (challenge === undefined) {
      const why = `the certificate authority offers no HTTP-01 challenge for ${identifier.value}`;
      return failed(new SkeinError('forbidden', why));
    }
    open.push({ ...challenge, at, answer: `${challenge.token}.${print}` });
  }
  const ready = await response(open.map(({ token, answer: text }) => ({ token, answer: text })));
  if (!ready.ok) return ready;
  for (const { url } of open) await ask(url, {});
  for (const { at } of open) {
    const { status, challenges, identifier } = await settled<Authorization>(at);
    if (status === 'valid') continue;
    const why = challenges.find(({ error }) => error !== undefined)?.error?.detail ?? status;
    return failed(
      new SkeinError(
        'forbidden',
        `the certificate authority does not accept ${identifier.value}: ${why}`,
      ),
    );
  }
  const { request, key } = await requestFor(hosts);
  await ask(wanted.finalize, { csr: encode(request) });
  const done = await settled<Order>(made.place);
  if (done.certificate === undefined) throw refusal(done.error ?? {}, 400);
  return ok({ chain: (await ask(done.certificate)).text, key });
}

async function requestFor(
  hosts: readonly string[],
): Promise<{ readonly request: Uint8Array; readonly key: string }> {
  const x509 = await x509Library();
  const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const names = hosts.map((value) => ({ type: 'dns', value }) as const);
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    name: '',
    keys,
    signingAlgorithm: algorithm,
    extensions: [new x509.SubjectAlternativeNameExtension(names)],
  });
  const der = Buffer.from(await webcrypto.subtle.exportKey('pkcs8', keys.privateKey));
  const key = createPrivateKey({ key: der, format: 'der', type: 'pkcs8' });
  return {
    request: new Uint8Array(request.rawData),
    key: key.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}
