// The ACME client: orders certificates from an authority over HTTPS.
//
//   directory -> account -> order -> each host: challenge answered, validated -> order finalized -> certificate

import { createPrivateKey, generateKeyPairSync, webcrypto } from 'node:crypto';
import {
  abortWithin,
  asSkeinError,
  failed,
  ok,
  retryAfterMs,
  SkeinError,
  wait,
} from '../../../../runtime/index.ts';
import type { Clock, Result } from '../../../../runtime/index.ts';
import { x509Library } from '../../../objects/pki/x509-library.ts';
import type { AcmeCertificate, AcmeChallenge, AcmeClient, RenewalWindow } from './acme-client.ts';
import { base64url, openAccount, readDirectory, readResource } from './acme-session.ts';
import type { Connection, Problem, Session } from './acme-session.ts';

/** How long an authority may take to validate a host, or to sign. */
const ORDER_TIMEOUT_MS = 180_000;
const RENEWAL_INFO_TIMEOUT_MS = 30_000;
const POLL_INTERVAL_MS = 2_000;
/** The longest Retry-After that is honoured between polls. Some authorities name a day for work of seconds. */
const POLL_LIMIT_MS = 60_000;
const PENDING_STATUSES = ['pending', 'ready', 'processing'];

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
  /** If true, the identifier is the wildcard without its first label. */
  readonly wildcard?: boolean;
  readonly challenges: readonly {
    readonly type: string;
    readonly url: string;
    readonly token: string;
    readonly error?: Problem;
  }[];
}

export function createHttpsAcmeClient(clock: Clock): AcmeClient {
  return {
    createKey: () =>
      generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({
        type: 'pkcs8',
        format: 'pem',
      }),
    renewalWindow: (access, certificate, signal) =>
      readRenewalWindow(
        { access, clock, signal: abortWithin(signal, RENEWAL_INFO_TIMEOUT_MS) },
        certificate,
      ).then(ok, (error: unknown) => failed(asSkeinError(error))),
    order: async (access, accountKey, hosts, publish, signal, old) => {
      try {
        const connection = { access, clock, signal: abortWithin(signal, ORDER_TIMEOUT_MS) };
        const directory = await readDirectory(connection);
        const session = await openAccount(connection, directory, createPrivateKey(accountKey));
        const identifiers = hosts.map((value) => ({ type: 'dns', value }));
        const replaces = directory.renewalInfo && old && (await certificateId(old));
        const create = (more: object) =>
          session.ask(directory.newOrder, { identifiers, profile: access.profile, ...more });
        const made = await create(replaces ? { replaces } : {}).catch((error: SkeinError) => {
          // The old certificate may be of another account, or an order that failed may have replaced it already.
          if (replaces && error.code === 'forbidden' && error.details['status'] !== 429)
            return create({});
          throw error;
        });
        return await completeOrder(session, made, hosts, publish, connection);
      } catch (error) {
        return failed(asSkeinError(error));
      }
    },
  };
}

/** The issuer's key identifier and the serial number (RFC 9773, section 4.1). Undefined if there is none. */
async function certificateId(pem: string): Promise<string | undefined> {
  const x509 = await x509Library();
  try {
    const certificate = new x509.X509Certificate(pem);
    const keyId = certificate.getExtension(x509.AuthorityKeyIdentifierExtension)?.keyId;
    // In DER, a positive number whose first bit is set begins with a zero byte.
    const serial = certificate.serialNumber.replace(/^(?=[89a-f])/i, '00');
    return keyId && [keyId, serial].map((hex) => base64url(Buffer.from(hex, 'hex'))).join('.');
  } catch {
    return undefined;
  }
}

async function readRenewalWindow(
  connection: Connection,
  certificate: string,
): Promise<RenewalWindow | undefined> {
  const { renewalInfo } = await readDirectory(connection);
  const id = renewalInfo && (await certificateId(certificate));
  if (!id) return undefined;
  const { body, headers } = await readResource(
    connection,
    `${renewalInfo.replace(/\/$/, '')}/${id}`,
  );
  const { suggestedWindow } = JSON.parse(body.toString()) as {
    readonly suggestedWindow: { readonly start: string; readonly end: string };
  };
  const startMs = Date.parse(suggestedWindow.start);
  const endMs = Date.parse(suggestedWindow.end);
  if (!(startMs < endMs)) throw new SkeinError('invalid', 'the renewal window is not valid');
  return { startMs, endMs, retryAfterMs: retryAfterMs(headers, connection.clock.wallMs()) };
}

async function completeOrder(
  { ask, thumbprint }: Session,
  made: Awaited<ReturnType<Session['ask']>>,
  hosts: readonly string[],
  publish: (challenges: readonly AcmeChallenge[]) => Promise<Result<void>>,
  { clock, signal }: Connection,
): Promise<Result<AcmeCertificate>> {
  /** Polls the object until it is no longer pending. */
  const settled = async <T extends { readonly status: string }>(url: string): Promise<T> => {
    for (;;) {
      const response = await ask(url);
      const seen = JSON.parse(response.text) as T;
      if (!PENDING_STATUSES.includes(seen.status)) return seen;
      await wait(clock, Math.min(POLL_LIMIT_MS, response.retryAfterMs || POLL_INTERVAL_MS));
      if (signal.aborted) {
        const why = `the certificate authority has not finished within ${ORDER_TIMEOUT_MS / 1_000} s: ${url} is still ${seen.status}`;
        throw new SkeinError('timeout', why);
      }
    }
  };
  const wanted = JSON.parse(made.text) as Order;
  const open: (AcmeChallenge & { readonly url: string; readonly at: string })[] = [];
  for (const at of wanted.authorizations) {
    const { status, challenges, identifier, wildcard } = JSON.parse(
      (await ask(at)).text,
    ) as Authorization;
    // The authority remembers hosts that it has validated recently.
    if (status === 'valid') continue;
    const method = wildcard === true ? 'dns-01' : 'http-01';
    const challenge = challenges.find(({ type }) => type === method);
    if (challenge === undefined) {
      const why = `the certificate authority offers no ${method.toUpperCase()} challenge for ${identifier.value}`;
      return failed(new SkeinError('forbidden', why));
    }
    const { url, token } = challenge;
    const name = wildcard === true && { wildcard: `*.${identifier.value}` };
    open.push({ url, at, token, answer: `${token}.${thumbprint}`, ...name });
  }
  const ready = await publish(open.map(({ url: _url, at: _at, ...challenge }) => challenge));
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
  await ask(wanted.finalize, { csr: base64url(request) });
  const done = await settled<Order>(made.location);
  if (done.certificate === undefined) {
    const why = `the certificate authority refused the request: ${done.error?.detail ?? done.status}`;
    return failed(new SkeinError('forbidden', why));
  }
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
    key: key.export({ type: 'pkcs8', format: 'pem' }),
  };
}
