// Loaded images and default registry credentials in a spread namespace: what each zone learns, and the Placement's status.

import assert from 'node:assert/strict';
import { imageReferenceIn, keptImages } from '../../../actors/objects/federation/spread-images.ts';
import { imageSettingsKey } from '../../../actors/objects/images/image-settings.ts';
import { loadedKey } from '../../../actors/objects/images/loaded-images.ts';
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
