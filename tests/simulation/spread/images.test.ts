// Loaded images and default registry credentials in a spread namespace: what each zone learns, and the Placement's status.

import assert from 'node:assert/strict';
import { imageReferenceIn, keptImages } from '../../../actors/objects/federation/spread-images.ts';
import { imageSettingsKey } from '../../../actors/objects/images/image-settings.ts';
import { loadedKey } from '../../../actors/objects/images/loaded-images.ts';
import type { ExtraReply } from '../../../actors/api/extra-resources.ts';
import { soleImagesOf } from '../../../actors/objects/images/zone-images.ts';
import {
  imageHandoverResource,
  type ImageHandoverStatus,
} from '../../../actors/resources/images/handover-resource.ts';
import { ok, unwrap } from '../../../runtime/index.ts';
import { APPS, workload } from '../zones/shop.ts';
import { spreadShop, ZONES, type SpreadShop } from './spread-shop.ts';

const digestOf = (letter: string): string => `sha256:${letter.repeat(64)}`;

describe('the images of a spread namespace', () => {
  let shop: SpreadShop;
  before(async () => (shop = await spreadShop(386)));
  const load = (zone: string, name: string, letter: string): Promise<void> => {
    const digest = digestOf(letter);
    return shop.put(
      zone,
      loadedKey(name),
      JSON.stringify({ digest, blobs: [{ digest, sizeBytes: 1 }] }),
    );
  };
  const deploy = (name: string, image: string) => {
    const deployment = workload(name, undefined, { replicas: 0 });
    deployment.spec.template.spec.containers[0]!.image = image;
    return shop.send('paris', 'POST', `${APPS}/deployments`, deployment);
  };
  const references = (namespace: string): readonly string[] =>
    ZONES.map((zone) => imageReferenceIn(shop.view(zone), shop.records(zone), namespace, 'app:1'));
  const byDigest = (letter: string): string => `docker.io/library/app@${digestOf(letter)}`;

  it('are kept by all zones once a workload names them, and have that name only in the namespace', async () => {
    await load('office', 'app:1', 'a');
    await load('office', 'unused:1', 'b');
    await deploy('web', 'app:1');
    await shop.until('the condition', () => shop.condition('Images')?.status === 'True');
    await shop.zones.pass(1_000);
    assert.deepEqual(references('shop'), [byDigest('a'), byDigest('a'), 'app:1']);
    assert.deepEqual(references('default'), ['app:1', 'app:1', 'app:1']);
    assert.deepEqual(
      keptImages(shop.view('london'), shop.records('london')).map(({ digest }) => digest),
      [digestOf('a')],
    );
  });

  it("are the home zone's if zones have loaded different ones, and the Placement says so", async () => {
    await load('paris', 'app:1', 'c');
    await shop.until('the condition', () => shop.condition('Images')?.reason === 'Diverged');
    await shop.zones.pass(1_000);
    assert.deepEqual(references('shop'), ['app:1', byDigest('c'), byDigest('c')]);
  });

  it('are adopted from a zone that is about to be removed, if their name belongs to the namespace', async () => {
    await load('office', 'skein.invalid/shop/built:1', 'd');
    await load('office', 'tool:1', 'e');
    await deploy('built', 'skein.invalid/shop/built:1');
    await deploy('tool', 'tool:1');
    const soleIn = (zone: string) =>
      soleImagesOf(shop.view(zone), shop.records(zone), 'office').map((one) => one.isAdoptable);
    await shop.until('the reports', () => ZONES.every((zone) => soleIn(zone).length === 2));
    assert.deepEqual(
      [soleIn('paris'), soleIn('office')],
      [
        [false, true],
        [false, false],
      ],
    );

    const { warnings } = await shop.send(
      'paris',
      'PATCH',
      '/apis/skein.dev/v1/namespaces/shop/placements/placement?dryRun=All',
      { spec: { zones: ['paris', 'london'] } },
    );
    assert.match(warnings.join(), /tool:1 was loaded only in zone office/);

    // Simulated machines store no blobs, so one is played.
    const peer = shop.peer('paris');
    const members = () => [{ peer: peer.mesh.self, facts: { drivers: ['cri'] } }];
    const storeReplica = async () => ok({ loaded: ['skein.invalid/shop/built:1'] });
    const parts = { ...peer, mesh: { ...peer.mesh, members }, work: { images: { storeReplica } } };
    const { clock } = shop.zones.of('paris').up()[0]!.life.host;
    const user = { name: 'admin', groups: ['system:masters'] };
    const request = { body: { spec: { zone: 'office' } }, user, may: () => true };
    const { handler } = imageHandoverResource(parts as never, clock);
    const { body } = unwrap(
      await shop.settle('the handover', handler(request as never)),
    ) as ExtraReply;
    assert.deepEqual((body as { status: ImageHandoverStatus }).status.remaining, [
      'docker.io/library/tool:1',
    ]);
    await shop.until('london has it from paris', () => soleIn('london').length === 1);
    for (const name of ['built', 'tool'])
      await shop.send('paris', 'DELETE', `${APPS}/deployments/${name}`);
    await shop.zones.pass(5_000);
  });

  it('come only from the home zone without the binding of zone administrators', async () => {
    await shop.send(
      'paris',
      'DELETE',
      '/apis/rbac.authorization.k8s.io/v1/namespaces/shop/rolebindings/zone-administrators',
    );
    await shop.zones.pass(1_000);
    assert.deepEqual(
      keptImages(shop.view('london'), shop.records('london')).map(({ digest }) => digest),
      [digestOf('c')],
    );
  });

  it('are reported if they need default credentials that a zone lacks', async () => {
    const auths = { 'registry.example.org': { username: 'ada', password: 'secret' } };
    await shop.send('paris', 'POST', '/api/v1/namespaces/shop/secrets', {
      metadata: { name: 'pull' },
      type: 'kubernetes.io/dockerconfigjson',
      stringData: { '.dockerconfigjson': JSON.stringify({ auths }) },
    });
    await shop.put('paris', imageSettingsKey, JSON.stringify({ credentials: 'shop/pull' }));
    await deploy('private', 'registry.example.org/app:1');
    await shop.until('the condition', () => shop.condition('Images')?.reason === 'NoCredentials');
    assert.match(
      shop.condition('Images')!.message,
      /registry\.example\.org .* missing in london, office/,
    );
  });
});
