// A small certificate authority that speaks ACME, for tests on loopback. It checks signatures, and each host by HTTP.

import 'reflect-metadata';
import { createHash, createPublicKey, randomUUID, verify, type webcrypto } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import * as x509 from '@peculiar/x509';
import { createAuthority } from '../../../api/certificates.ts';

export interface TestAcme {
  /** The URL of its directory. */
  readonly server: string;
  readonly certificate: string;
  /** How many certificates it has signed. */
  readonly signed: () => number;
  readonly close: () => void;
}

interface Order {
  readonly hosts: readonly string[];
  readonly account: string;
  /** The hosts that were validated, and whether the requester controls them. */
  readonly checked: Map<string, boolean>;
  certificate?: string;
}

interface Signed {
  readonly head: { nonce: string; url: string; jwk?: webcrypto.JsonWebKey; kid?: string };
  readonly content: Readonly<Record<string, unknown>> | undefined;
}

/** `look` fetches what a host answers at a path. Certificates end after `lifeMs`. */
export async function createTestAcme(
  inspect: (host: string, path: string) => Promise<string>,
  lifeMs = 3_600_000,
): Promise<TestAcme> {
  const authority = await createAuthority('CN=test-acme');
  const numbers = new Set<string>();
  const accounts = new Map<string, webcrypto.JsonWebKey>();
  const orders = new Map<string, Order>();
  let signed = 0;
  let base = '';

  const number = (): string => {
    const one = randomUUID();
    numbers.add(one);
    return one;
  };
  const thumbprint = ({ crv, kty, x, y }: webcrypto.JsonWebKey): string =>
    createHash('sha256').update(JSON.stringify({ crv, kty, x, y })).digest('base64url');

  /** Who signed this, or why it does not count. */
  const opened = (text: string, url: string): Signed | string => {
    const body = JSON.parse(text) as { protected: string; payload: string; signature: string };
    const plain = (part: string): string => Buffer.from(part, 'base64url').toString();
    const head = JSON.parse(plain(body.protected)) as Signed['head'];
    if (!numbers.delete(head.nonce)) return 'badNonce';
    const jwk = head.jwk ?? accounts.get(head.kid ?? '');
    if (jwk === undefined) return 'accountDoesNotExist';
    const key = createPublicKey({ key: jwk, format: 'jwk' });
    const isSigned = verify(
      'sha256',
      Buffer.from(`${body.protected}.${body.payload}`),
      { key, dsaEncoding: 'ieee-p1363' },
      Buffer.from(body.signature, 'base64url'),
    );
    if (!isSigned || head.url !== url) return 'unauthorized';
    return { head, content: body.payload === '' ? undefined : JSON.parse(plain(body.payload)) };
  };

  const tokenOf = (id: string, host: string): string =>
    createHash('sha256').update(`${id} ${host}`).digest('base64url');
  const orderText = (id: string, order: Order): object => ({
    status: order.certificate === undefined ? 'pending' : 'valid',
    authorizations: order.hosts.map((host) => `${base}/host/${id}/${host}`),
    finalize: `${base}/finalize/${id}`,
    ...(order.certificate !== undefined && { certificate: `${base}/certificate/${id}` }),
  });

  /** The status, then what is said; a text is a problem, or a certificate. */
  const answer = async (
    path: readonly string[],
    { head, content }: Signed,
    response: ServerResponse,
  ): Promise<readonly [number, object | string]> => {
    const [what = '', id = randomUUID(), host = ''] = path;
    if (what === 'account') {
      if (content?.['termsOfServiceAgreed'] !== true) return [403, 'userActionRequired'];
      const account = `${base}/account/${thumbprint(head.jwk!)}`;
      accounts.set(account, head.jwk!);
      response.setHeader('location', account);
      return [201, { status: 'valid' }];
    }
    if (what === 'new-order') {
      const identifiers = content!['identifiers'] as readonly { value: string }[];
      const hosts = identifiers.map(({ value }) => value);
      const order: Order = { hosts, account: head.kid!, checked: new Map() };
      orders.set(id, order);
      response.setHeader('location', `${base}/order/${id}`);
      return [201, orderText(id, order)];
    }
    const order = orders.get(id)!;
    if (what === 'order') return [200, orderText(id, order)];
    if (what === 'certificate') return [200, order.certificate!];
    const token = tokenOf(id, host);
    if (what === 'check') {
      const expected = `${token}.${thumbprint(accounts.get(order.account)!)}`;
      const seen = await inspect(host, `/.well-known/acme-challenge/${token}`);
      order.checked.set(host, seen === expected);
      return [200, {}];
    }
    if (what === 'host') {
      const challenge = { type: 'http-01', url: `${base}/check/${id}/${host}`, token };
      const isOurs = order.checked.get(host);
      const status = isOurs === undefined ? 'pending' : isOurs ? 'valid' : 'invalid';
      const error = isOurs === false && { error: { detail: `${host} gives another answer` } };
      const challenges = [{ ...challenge, ...error }];
      return [200, { status, identifier: { type: 'dns', value: host }, challenges }];
    }
    if (!order.hosts.every((one) => order.checked.get(one) === true)) return [403, 'orderNotReady'];
    const csr = Buffer.from(String(content!['csr']), 'base64url').toString('base64');
    const request = new x509.Pkcs10CertificateRequest(csr);
    const until = new Date(Date.now() + lifeMs);
    order.certificate = await authority.sign(request, order.hosts, until);
    signed += 1;
    return [200, orderText(id, order)];
  };

  const reply = async (text: string, url: string, response: ServerResponse): Promise<void> => {
    const given = opened(text, `${base}${url}`);
    const [status, said] =
      typeof given === 'string'
        ? [400, given]
        : await answer(url.split('/').slice(1), given, response);
    response.statusCode = status;
    if (typeof said !== 'string') response.end(JSON.stringify(said));
    else if (status === 200) response.end(said);
    else {
      response.end(JSON.stringify({ type: `urn:ietf:params:acme:error:${said}`, detail: said }));
    }
  };

  const server = createServer((request: IncomingMessage, response) => {
    response.setHeader('replay-nonce', number());
    if (request.method !== 'POST') {
      const places = { newNonce: '/nonce', newAccount: '/account', newOrder: '/new-order' };
      const urls = Object.entries(places).map(([name, path]) => [name, `${base}${path}`]);
      response.end(
        request.method === 'HEAD' ? undefined : JSON.stringify(Object.fromEntries(urls)),
      );
      return;
    }
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => void reply(Buffer.concat(chunks).toString(), request.url!, response));
  });
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    server: `${base}/directory`,
    certificate: authority.certificate,
    signed: () => signed,
    close: () => {
      server.closeAllConnections();
      server.close();
    },
  };
}
