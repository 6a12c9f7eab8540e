// A data directory of the first release, whose cluster was created with a clock set to 1973: the CA certificate has
// long expired, and no client trusts the API.

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'yaml';
import { hostPeer, type HostedPeer } from '../../../../actors/index.ts';
import { dataPaths } from '../../../../actors/peer/host/host-data.ts';
import { encodeAuthority } from '../../../../actors/zone/pki/certificate-authority.ts';
import { writeCredentials } from '../../../../actors/zone/pki/file-credentials.ts';
import { bootstrapCredentials } from '../../../../actors/zone/pki/bootstrap.ts';
import { createIssuer } from '../../../../actors/zone/pki/certificate-issuer.ts';
import { createAuthority } from '../../../../actors/zone/pki/new-authority.ts';
import { createApiAuthority } from '../../../../actors/zone/pki/x509-authority.ts';
import { loadIdentity } from '../../../../mesh/index.ts';
import { createSystemClock, createSystemRandom } from '../../../../runtime/index.ts';
import { somePorts } from '../../../some-ports.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

interface Kubeconfig {
  readonly clusters: readonly { readonly cluster: Readonly<Record<string, string>> }[];
}

/** Founds the cluster as that release did at that time. */
async function foundIn1973(dataDirectory: string): Promise<void> {
  const places = dataPaths(dataDirectory);
  const clock = createSystemClock();
  const { keys, shown } = await createAuthority('old', 0);
  const period = { notBeforeMs: Date.UTC(1973, 0, 1), notAfterMs: Date.UTC(1983, 0, 1) };
  const api = await createApiAuthority('old', period);
  const authority = { ...keys, api };
  const founder = { identity: await loadIdentity(places.identity), name: 'ada', zone: 'home' };
  const credentials = await bootstrapCredentials(
    { ...founder, addresses: ['127.0.0.1:1'] },
    { name: 'old', ...shown, apiAuthority: api.certificate },
    authority,
    createIssuer(clock, createSystemRandom()),
    '10.96.0.1',
  );
  const founding = Buffer.from(encodeAuthority(authority)).toString('base64');
  await writeCredentials(places.credentials, { ...credentials, founding });
}

/** The authority in the peer's kubeconfig, and whether it lets one trust the API. */
async function trustOf({ kubeconfig }: HostedPeer): Promise<readonly [string, boolean]> {
  const { clusters } = parse(readFileSync(kubeconfig, 'utf8')) as Kubeconfig;
  const { server = '', 'certificate-authority-data': data = '' } = clusters[0]!.cluster;
  const ca = Buffer.from(data, 'base64').toString();
  const isTrusted = await new Promise<boolean>((resolve) => {
    get(`${server}/version`, { ca, agent: false }, (response) => {
      response.resume();
      resolve(response.statusCode === 200);
    }).on('error', () => resolve(false));
  });
  return [ca, isTrusted];
}

describe('a cluster that was founded in 1973, by the clock of its machine', () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'skein-1973-'));
  let peer: HostedPeer | undefined;
  after(async () => {
    await peer?.stopPods();
    rmSync(dataDirectory, { recursive: true, force: true });
  });

  it('is trusted again once its peer was started, by the same key', async () => {
    await foundIn1973(dataDirectory);
    const before = JSON.parse(readFileSync(dataPaths(dataDirectory).credentials, 'utf8')) as {
      readonly apiAuthority: string;
    };
    const [mesh, api] = (await somePorts(2)) as [number, number];
    peer = await hostPeer({
      name: 'ada',
      dataDirectory,
      meshListen: { host: '127.0.0.1', port: mesh },
      apiListen: { host: '127.0.0.1', port: api },
      labels: {},
      taints: [],
      drivers: ['process'],
      log: createRingLogger(createSystemClock(), 100),
    });
    let [ca, isTrusted] = await trustOf(peer);
    while (!isTrusted) [ca, isTrusted] = await trustOf(peer);
    const keyOf = (pem: string): string =>
      new X509Certificate(pem).publicKey.export({ format: 'jwk' }).x!;
    assert.equal(keyOf(ca), keyOf(before.apiAuthority));
  });
});
