// Certificates in a pod's volume: trust bundles, and the pod's own certificate from a signer.

import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { VolumeProjection } from 'kubernetes-types/core/v1.d.ts';
import { pemBlocks } from '../../../../../actors/kinds/certificates/pem-blocks.ts';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { createPodKey } from '../../../../../actors/node/containers/volumes/node-pod-keys.ts';
import { createNodeVolumes } from '../../../../../actors/node/containers/volumes/node-volumes.ts';
import type { NodeVolumes } from '../../../../../actors/node/containers/volumes/node-volumes.ts';
import { refuseOwn } from '../../../../../actors/zone/write-guard/own-writes.ts';
import { ok } from '../../../../../runtime/index.ts';
import {
  answer,
  createAuthority,
  HOUR_MS,
  issued,
  SIGNER,
} from '../../../kinds/certificates/pod-signer.ts';
import { valueOf } from '../driver-compliance.ts';
import { createStoredObjects, type StoredObjects } from '../stored-objects.ts';
import { makeDiskHarness, type DiskHarness } from './disk-harness.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation, type Simulation } from '../../../../runtime/simulator/simulation.ts';
import type { SimulatedPeer } from '../../../../runtime/simulator/simulated-peer.ts';

type Request = Stored<'PodCertificateRequest'>;

const OWN = {
  podCertificate: {
    signerName: SIGNER,
    keyType: 'ECDSAP256',
    credentialBundlePath: 'both',
    keyPath: 'key',
    certificateChainPath: 'chain',
  },
} as VolumeProjection;

/** Keys and files are created in real time, so the condition is checked again on every turn. */
async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await new Promise(setImmediate);
}

describe('certificates in volumes', () => {
  let harness: DiskHarness;
  let objects: StoredObjects;
  let simulation: Simulation;
  let peer: SimulatedPeer;
  let volumes: NodeVolumes;

  beforeEach(async () => {
    harness = makeDiskHarness();
    objects = createStoredObjects();
    simulation = createSimulation('certificates');
    peer = simulation.peer('peer');
    volumes = createNodeVolumes({
      nodeName: 'node-a',
      hostIP: () => '127.70.3.1',
      objects: objects.view,
      disk: harness.disk,
      signToken: () => Promise.resolve(ok('token')),
      signers: { createKey: createPodKey, write: (write) => objects.write([write]) },
      clock: peer.clock,
      random: peer.random,
      log: createRingLogger(peer.clock),
    });
    await objects.put('Node', { metadata: { name: 'node-a' } });
    await objects.put('ServiceAccount', { metadata: { name: 'default' } });
  });
  afterEach(async () => {
    await volumes.close();
    objects.close();
    await harness.close();
  });

  const bind = (source: VolumeProjection) =>
    objects.put('Pod', {
      metadata: { name: 'web' },
      spec: {
        nodeName: 'node-a',
        containers: [],
        volumes: [{ name: 'tls', projected: { sources: [source] } }],
      },
    });
  /** Why the pod waits; '' if it does not. Work that was begun before is over then. */
  let mounted: string | undefined;
  const prepare = async (): Promise<string> => {
    const prepared = await volumes.prepare(objects.view.get('Pod', 'default', 'web')!);
    mounted = await volumes.findPath('uid-web', 'tls');
    return prepared.ok ? '' : prepared.error.message;
  };
  const read = (name: string): string => readFileSync(join(mounted!, name), 'utf8');
  const requests = (): readonly Request[] => objects.view.list('PodCertificateRequest');
  const stub = (): string | undefined => requests()[0]?.spec?.stubPKCS10Request;
  const reply = async (status: NonNullable<Request['status']>): Promise<void> => {
    const object = { ...requests()[0]!, status };
    valueOf(await objects.write([{ type: 'update', kind: 'PodCertificateRequest', object }]));
  };
  const issue = async (): Promise<void> => reply(await issued(stub()!, peer.clock.wallMs()));
  const pass = (ms: number) => simulation.run({ untilMs: simulation.nowMs() + ms });
  const isPair = (): boolean =>
    new X509Certificate(read('chain')).checkPrivateKey(createPrivateKey(read('key')));

  it('are those of the selected bundles, each once, and follow their changes', async () => {
    const [a, b, c] = await Promise.all(['a', 'b', 'c'].map(createAuthority));
    const put = (name: string, live: string, trustBundle: string) =>
      objects.put('ClusterTrustBundle', {
        metadata: { name, labels: { live } },
        spec: { signerName: SIGNER, trustBundle },
      });
    const labelSelector = { matchLabels: { live: 'yes' } };
    await bind({ clusterTrustBundle: { signerName: SIGNER, labelSelector, path: 'ca' } });
    assert.match(await prepare(), /no ClusterTrustBundle of signer "example.com\/pods" matches/);
    await put('one', 'yes', a!.certificate);
    await put('other', 'no', c!.certificate);
    assert.equal(await prepare(), '');
    assert.deepEqual(pemBlocks(read('ca')), pemBlocks(a!.certificate));
    await put('other', 'yes', `${a!.certificate}\n${b!.certificate}`);
    await until(() => pemBlocks(read('ca')).length === 2);
  });

  it('are none if the bundle is optional and missing', async () => {
    await bind({ clusterTrustBundle: { name: 'gone', optional: true, path: 'ca' } });
    assert.equal(await prepare(), '');
    assert.equal(read('ca'), '');
  });

  it('come from the signer before the pod starts, and are renewed with a new key when the signer asks', async () => {
    await bind(OWN);
    assert.match(await prepare(), /signer "example.com\/pods" has not answered/);
    await issue();
    assert.equal(await prepare(), '');
    const [key, first] = [read('key'), stub()];
    assert.equal(read('both'), key + read('chain'));
    assert.ok(isPair());

    await pass(HOUR_MS / 2);
    await until(() => ![first, undefined].includes(stub()));
    assert.equal(await prepare(), '');
    assert.equal(read('key'), key, 'the old one holds until the signer answers');
    await issue();
    await until(() => read('key') !== key);
    assert.ok(isPair());
    assert.equal(requests().length, 1);
  });

  it('are requested again some time after a denial, which is reported', async () => {
    await bind(OWN);
    await prepare();
    const first = stub();
    await reply(answer('Denied'));
    assert.match(await prepare(), /with Denied, Policy: so it is/);
    assert.equal(stub(), first);
    await pass(HOUR_MS / 4);
    assert.match(await prepare(), /has not answered/);
    assert.notEqual(stub(), first);
  });

  it('are requested only by the node of the pod, and only as the pod specifies', async () => {
    await bind(OWN);
    await prepare();
    const [request] = requests();
    const mayAsk = (node: string, change: object): boolean => {
      const key = { kind: 'PodCertificateRequest', namespace: 'default', name: 'a' } as const;
      const after = () => ({ ...request!, spec: { ...request!.spec!, ...change } });
      const write = {
        type: 'create',
        key,
        before: () => undefined,
        after,
        isOfStatus: () => false,
      } as const;
      return refuseOwn(node, write, objects.view) === undefined;
    };
    assert.ok(mayAsk('node-a', {}));
    assert.ok(!mayAsk('node-b', { nodeName: 'node-b' }));
    for (const field of [
      'signerName',
      'podUID',
      'serviceAccountName',
      'serviceAccountUID',
      'nodeUID',
    ]) {
      assert.ok(!mayAsk('node-a', { [field]: 'other' }), field);
    }
  });
});
