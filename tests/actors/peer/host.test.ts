import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { chmodSync, mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { HostedPeer } from '../../../actors/index.ts';
import { createRequest } from '../../../actors/zone/pki/x509-authority.ts';
import { quantityUnits } from '../../../actors/values/quantity.ts';
import { eventually } from '../../until.ts';
import { useHostedPeers } from './hosted-peers.ts';

interface Kubeconfig {
  readonly clusters: readonly { readonly cluster: Record<string, string> }[];
  readonly users: readonly { readonly user: Record<string, string> }[];
}

interface Metrics {
  readonly metadata: { readonly name: string };
  readonly containers: readonly {
    readonly usage: { readonly cpu: string; readonly memory: string };
  }[];
}

/** As a client with the peer's kubeconfig; `anonymous` shows no certificate. */
async function call(
  peer: HostedPeer,
  method: string,
  path: string,
  body?: unknown,
  anonymous = false,
  bearer?: string,
  own?: { readonly cert: string; readonly key: string },
): Promise<{ readonly status: number; readonly body: Record<string, never> }> {
  const config = parse(readFileSync(peer.kubeconfig, 'utf8')) as Kubeconfig;
  const text = (value: string | undefined): string => Buffer.from(value!, 'base64').toString();
  const { cluster } = config.clusters[0]!;
  const { user } = config.users[0]!;
  return new Promise((resolve, reject) => {
    const sent = request(
      `${cluster['server']}${path}`,
      {
        method,
        agent: false,
        ca: text(cluster['certificate-authority-data']),
        ...(anonymous
          ? {}
          : {
              cert: text(user['client-certificate-data']),
              key: text(user['client-key-data']),
            }),
        ...own,
        headers: {
          'content-type': 'application/json',
          ...(bearer === undefined ? {} : { authorization: `Bearer ${bearer}` }),
        },
      },
      (response) => {
        let answer = '';
        response.on('data', (chunk: Buffer) => (answer += chunk.toString()));
        response.on('end', () =>
          resolve({ status: response.statusCode!, body: JSON.parse(answer) as never }),
        );
      },
    );
    sent.on('error', reject);
    sent.end(body === undefined ? undefined : JSON.stringify(body));
  });
}

/** The client certificate in the peer's kubeconfig. */
function credentialsOf(peer: HostedPeer): { readonly cert: string; readonly key: string } {
  const config = parse(readFileSync(peer.kubeconfig, 'utf8')) as Kubeconfig;
  const text = (name: string): string =>
    Buffer.from(config.users[0]!.user[name]!, 'base64').toString();
  return { cert: text('client-certificate-data'), key: text('client-key-data') };
}

async function newToken(peer: HostedPeer, spec: object = {}): Promise<string> {
  const created = await call(peer, 'POST', '/apis/skein.dev/v1/jointokens', {
    kind: 'JoinToken',
    apiVersion: 'skein.dev/v1',
    spec,
  });
  return (created.body as unknown as { status: { token: string } }).status.token;
}

const rolesSeenBy = async (peer: HostedPeer): Promise<readonly string[]> => {
  const { body } = await call(peer, 'GET', '/apis/skein.dev/v1/peers');
  const { items } = body as unknown as {
    items: { metadata: { name: string }; status: { role: string; state: string } }[];
  };
  return items.map(({ metadata, status }) => `${metadata.name} ${status.state} ${status.role}`);
};

describe('a peer on this machine', () => {
  const { root, running, start, refused } = useHostedPeers();
  let founder: HostedPeer;

  before(async () => {
    founder = await start('ada');
  });

  it('founds a cluster, serves its API and keeps its secrets to itself', async () => {
    const answer = await call(founder, 'GET', '/api/v1/nodes/ada');
    assert.equal(answer.status, 200);
    for (const name of ['identity.json', 'membership.json', 'kubeconfig']) {
      assert.equal(statSync(join(root, 'ada', name)).mode & 0o077, 0, `${name} is private`);
    }
    const kept = readFileSync(join(root, 'ada', 'membership.json'), 'utf8');
    assert.ok(!kept.includes('founding'), 'the authority is in the log only, sealed');
  });

  it('requires authentication: without a certificate it serves only its health and version', async () => {
    assert.equal((await call(founder, 'GET', '/api/v1/pods', undefined, true)).status, 401);
    // A duty creates the default roles shortly after the cluster.
    await eventually(
      () => call(founder, 'GET', '/version', undefined, true),
      ({ status }) => status === 200,
    );
  });

  it('authenticates a bearer token, at any peer', async () => {
    const created = await call(founder, 'POST', '/apis/skein.dev/v1/bearertokens', {
      kind: 'BearerToken',
      apiVersion: 'skein.dev/v1',
    });
    const { token } = (created.body as unknown as { status: { token: string } }).status;
    const withToken = (bearer: string) =>
      call(founder, 'GET', '/api/v1/namespaces', undefined, true, bearer);
    assert.equal((await withToken(token)).status, 200);
    assert.equal((await withToken(`${token}x`)).status, 401);
  });

  it('signs an approved certificate request, and authenticates its holder', async () => {
    const { request: asked, key } = await createRequest('grace');
    const path = '/apis/certificates.k8s.io/v1/certificatesigningrequests';
    const created = await call(founder, 'POST', path, {
      metadata: { name: 'grace' },
      spec: {
        request: Buffer.from(asked).toString('base64'),
        signerName: 'kubernetes.io/kube-apiserver-client',
        usages: ['client auth'],
      },
    });
    assert.equal(created.status, 201, JSON.stringify(created.body));
    const condition = { type: 'Approved', status: 'True', reason: 'Known', message: 'we met' };
    const approved = { ...created.body, status: { conditions: [condition] } };
    const answer = await call(founder, 'PUT', `${path}/grace/approval`, approved);
    assert.equal(answer.status, 200, JSON.stringify(answer.body));
    let cert: string | undefined;
    while (cert === undefined) {
      const { body } = await call(founder, 'GET', `${path}/grace`);
      cert = (body as unknown as { status: { certificate?: string } }).status.certificate;
    }
    const own = { cert: Buffer.from(cert, 'base64').toString(), key };
    const reviews = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
    const { body } = await call(founder, 'POST', reviews, {}, true, undefined, own);
    const { status } = body as unknown as { status: { userInfo: { username: string } } };
    assert.equal(status.userInfo.username, 'grace');
  });

  it('runs a pod, and reports its usage', async () => {
    const pods = '/api/v1/namespaces/default/pods';
    const container = { name: 'main', image: 'none', command: ['sh', '-c', 'exec sleep 1000'] };
    await call(founder, 'POST', pods, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'sleeper' },
      spec: { containers: [container], terminationGracePeriodSeconds: 1 },
    });
    const listed = async (): Promise<readonly Metrics[]> => {
      const { body } = await call(founder, 'GET', '/apis/metrics.k8s.io/v1beta1/pods');
      return (body as unknown as { items: readonly Metrics[] }).items;
    };
    // Asked again and again until it runs; a pod that never does fails by the test's timeout.
    let metrics = await listed();
    while (metrics.length === 0) metrics = await listed();
    const [pod] = metrics;
    assert.equal(pod?.metadata.name, 'sleeper');
    assert.ok(quantityUnits(pod.containers[0]!.usage.memory) > 100_000);
    await call(founder, 'DELETE', `${pods}/sleeper`);
    while ((await call(founder, 'GET', `${pods}/sleeper`)).status !== 404);
  });

  it('admits a peer by a token, also through a peer that does not hold the signing keys', async () => {
    const bob = await start('bob', {
      join: { address: founder.meshAddress, token: await newToken(founder, { admin: true }) },
    });
    // Two peers are one voter and a learner: bob has no authority, and passes the request on.
    assert.deepEqual([...(await rolesSeenBy(bob))].sort(), [
      'ada alive leader',
      'bob alive learner',
    ]);
    const eve = await start('eve', {
      join: { address: bob.meshAddress, token: await newToken(bob) },
    });
    const serving = new X509Certificate(
      (
        JSON.parse(readFileSync(join(root, 'eve', 'membership.json'), 'utf8')) as {
          servingCertificate: string;
        }
      ).servingCertificate,
    );
    assert.equal(serving.checkHost('eve'), 'eve');
    assert.equal((await call(eve, 'GET', '/api/v1/nodes/ada')).status, 200);
  });

  it('makes root of a machine an administrator only if its token said so', async () => {
    const eve = running.find(({ name }) => name === 'eve')!;
    const reviews = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
    const { body } = await call(eve, 'POST', reviews, {});
    const { status } = body as unknown as { status: { userInfo: { username: string } } };
    assert.equal(status.userInfo.username, 'system:node:eve');
    assert.equal((await call(eve, 'GET', '/api/v1/pods')).status, 200, 'it may look');
    assert.equal((await call(eve, 'GET', '/api/v1/secrets')).status, 403);
    assert.equal((await call(eve, 'POST', '/api/v1/namespaces', {})).status, 403);
    assert.equal((await call(eve, 'POST', '/apis/skein.dev/v1/jointokens', {})).status, 403);
    const asked = await call(founder, 'POST', '/apis/skein.dev/v1/leaves', {}, true, undefined, {
      ...credentialsOf(eve),
    });
    assert.equal(asked.status, 403, 'it takes nobody but itself out of the zone');
  });

  it('ends the certificate of a node with its membership', async () => {
    const token = await newToken(founder);
    const ned = await start('ned', { join: { address: founder.meshAddress, token } });
    const inspect = () =>
      call(founder, 'GET', '/api/v1/pods', undefined, true, undefined, credentialsOf(ned));
    assert.equal((await inspect()).status, 200);
    const removed = await call(founder, 'DELETE', '/apis/skein.dev/v1/peers/ned');
    assert.equal(removed.status, 200, JSON.stringify(removed.body));
    assert.equal((await inspect()).status, 401);
  });

  it('refuses a token that is used up, a name that is taken and an address where no peer listens', async () => {
    const once = await newToken(founder, { uses: 1 });
    const address = founder.meshAddress;
    const taken = await refused({ name: 'ada', join: { address, token: once } });
    assert.equal(taken.code, 'conflict');
    assert.match(taken.message, /name ada belongs to another peer/);
    const token = await newToken(founder, { uses: 1 });
    const flo = await start('flo', { join: { address, token } });
    await flo.stop();
    const spent = await refused({ join: { address, token } });
    assert.equal(spent.code, 'unauthorized');
    const nobody = await refused({ join: { address: '127.0.0.1:9', token } });
    assert.match(nobody.message, /127\.0\.0\.1:9/);
  });

  it('says what is wrong with its directory, its ports, its zone and its driver', async () => {
    const locked = await refused({ dataDirectory: join(root, 'ada') });
    assert.match(locked.message, /in use by process/);
    const [host, port] = founder.meshAddress.split(':') as [string, string];
    const taken = await refused({ meshListen: { host, port: Number(port) } }, 'y');
    assert.match(taken.message, new RegExp(`${founder.meshAddress}.*--mesh-listen`));
    const cri = await refused({ drivers: ['cri'], criSocket: join(root, 'nobody.sock') });
    assert.match(cri.message, /no container engine answers .*nobody\.sock.*--driver process/);
    const file = join(root, 'ada', 'membership.json');
    const inFile = await refused({ dataDirectory: join(file, 'below') });
    assert.match(inFile.message, /--data DIR/);
    chmodSync(root, 0o700);
  });

  it('comes back from its disk with its membership, its name and its zone', async () => {
    const bob = running.find(({ name }) => name === 'bob')!;
    await bob.stop();
    running.splice(running.indexOf(bob), 1);
    const zone = await refused({ zone: 'elsewhere', dataDirectory: join(root, 'bob') }, 'bob');
    assert.match(zone.message, /zone default, not elsewhere/);
    const witness = await refused({ isWitness: true, dataDirectory: join(root, 'bob') }, 'bob');
    assert.match(
      witness.message,
      /bob, a peer that runs pods, which cannot become a witness; .*--data DIR/,
    );
    const again = await start('bob');
    assert.equal(again.peerId, bob.peerId);
    assert.equal(again.zone, 'default');
    assert.equal(again.nodeAddress, bob.nodeAddress);
  });

  it('founds no zone as a witness', async () => {
    const first = await refused({ isWitness: true }, 'wim');
    assert.match(first.message, /witness cannot be the first peer of a zone: .*--join ADDRESS/);
  });

  it('leaves nothing running when its start fails, so that it can be started again', async () => {
    const kubeconfig = join(root, 'ivy', 'kubeconfig');
    mkdirSync(join(kubeconfig, 'in-the-way'), { recursive: true });
    await assert.rejects(start('ivy'), /kubeconfig/);
    rmSync(kubeconfig, { recursive: true });
    assert.equal((await start('ivy')).name, 'ivy');
  });
});
