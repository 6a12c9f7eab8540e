// Clients get responses in the encoding that they ask for, with the same content in each.

import assert from 'node:assert/strict';
import type { ApiEvent, ApiResponse } from '../../../actors/api/request/api-request.ts';
import { listPieces } from '../../../actors/api/request/api-request.ts';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { decodeProtobuf, eachField } from '../../../actors/api/protobuf/decode.ts';
import { bytesOfEvent } from '../../../actors/api/watch/wire.ts';
import { readYaml } from '../../../runtime/index.ts';
import { builtInKinds } from '../../../actors/kinds/served-kinds.ts';
import { manifest, triedKinds } from '../kinds/manifests.ts';
import { createFixture, pod, settle, type Fixture } from './api-fixture.ts';
import { createDefiningFixture, definition, PARTIES, version } from './definition-fixture.ts';

const PODS = '/api/v1/namespaces/default/pods';
const PROTOBUF = { accept: 'application/vnd.kubernetes.protobuf' };
const YAML = { accept: 'application/yaml' };
const META = 'g=meta.k8s.io;v=v1';

/** What an answer says, whatever its encoding. */
function said(response: ApiResponse): unknown {
  const type = String(response.headers['content-type']).split(';', 1)[0];
  switch (response.type) {
    case 'bytes':
    case 'pieces': {
      assert.equal(type, PROTOBUF.accept);
      const bytes =
        response.type === 'bytes' ? response.bytes : Buffer.concat([...response.chunks]);
      return decodeProtobuf(bytes);
    }
    case 'text':
    case 'list': {
      assert.equal(
        type,
        response.type === 'text' || response.isYaml === true ? YAML.accept : 'application/json',
      );
      const text = response.type === 'text' ? response.text : [...listPieces(response)].join('');
      const documents = readYaml(text);
      assert.ok(documents.ok);
      return documents.value[0];
    }
    default:
      assert.equal(response.type, 'json');
      assert.equal(type, 'application/json');
      return (response as { body: unknown }).body;
  }
}

/** Objects whose type the field around them tells: protobuf does not repeat it. */
const UNTYPED: ReadonlySet<string> = new Set(['items', 'volumeClaimTemplates']);

/** In protobuf an empty list or text is the same as none, and so is null. */
function bare(value: unknown, isTyped = true): unknown {
  if (Array.isArray(value)) return value.map((item) => bare(item, isTyped));
  if (typeof value !== 'object' || value === null) return value;
  const { apiVersion, kind, ...rest } = value as JsonObject;
  const kept = Object.entries(isTyped ? { apiVersion, kind, ...rest } : rest).filter(
    ([, inner]) => (inner ?? '') !== '' && !(Array.isArray(inner) && inner.length === 0),
  );
  return Object.fromEntries(kept.map(([key, inner]) => [key, bare(inner, !UNTYPED.has(key))]));
}

/** A frame of a watch: its length, then the type and the object. */
function eventIn(frame: Uint8Array): { type: string; object: unknown } {
  const bytes = Buffer.from(frame);
  assert.equal(bytes.readUInt32BE(), bytes.length - 4);
  const event = { type: '', object: undefined as unknown };
  eachField(bytes.subarray(4), (reader, number) => {
    const content = reader.bytes();
    if (number === 1) event.type = Buffer.from(content).toString();
    else {
      eachField(content, (inner) => {
        event.object = decodeProtobuf(inner.bytes());
        return true;
      });
    }
    return true;
  });
  return event;
}

describe('a response', () => {
  let fixture: Fixture;
  beforeEach(async () => {
    fixture = await createFixture();
  });

  const same = async (target: string, accept = PROTOBUF.accept): Promise<ApiResponse> => {
    const answer = await fixture.ask('GET', target, undefined, { accept });
    assert.deepEqual(bare(said(answer)), bare(await fixture.json('GET', target)), target);
    return answer;
  };

  for (const kind of triedKinds) {
    // Skein's own kinds have no messages.
    if (kind === 'Placement' || kind === 'AlertReceiver') continue;
    it(`in protobuf or YAML says the same of a ${kind} as in JSON`, async () => {
      const { names } = builtInKinds.all.find((served) => served.names.kind === kind)!;
      const root = names.group === '' ? '/api' : `/apis/${names.group}`;
      const space = names.namespaced ? '/namespaces/default' : '';
      const path = `${root}/${names.version}${space}/${names.plural}`;
      const object = manifest(kind);
      const made = await fixture.ask('POST', path, object, YAML);
      assert.equal(made.status, 201, JSON.stringify(made));
      const { name } = object['metadata'] as { name: string };
      for (const target of [path, `${path}/${name}`]) {
        await same(target, YAML.accept);
        await same(target);
      }
    });
  }

  it('comes in the first supported encoding that the client names', async () => {
    await fixture.json('POST', PODS, pod('a'));
    const typeFor = async (accept: string, target = `${PODS}/a`): Promise<unknown> =>
      (await fixture.ask('GET', target, undefined, { accept })).headers['content-type'];
    const { accept } = PROTOBUF;
    assert.equal(await typeFor(`${accept},application/json`), accept);
    assert.equal(await typeFor(`application/json,${accept}`), 'application/json');
    assert.equal(await typeFor(`${accept};q=0.5,application/yaml`), 'application/yaml');
    assert.equal(
      await typeFor(`${accept},*/*`, '/apis/skein.dev/v1/placements'),
      'application/json',
    );
    assert.equal(await typeFor(`${accept};as=Table;${META},application/json`), 'application/json');
    assert.equal(await typeFor(`${accept};as=PartialObjectMetadata;${META}`), accept);
    assert.equal(await typeFor('*/*'), 'application/json');
  });

  it('in protobuf may be a page, metadata only, or a kind in another version', async () => {
    for (const name of ['a', 'b', 'c']) await fixture.json('POST', PODS, pod(name));
    const first = said(
      await fixture.ask('GET', `${PODS}?limit=2`, undefined, PROTOBUF),
    ) as JsonObject;
    const { continue: token, remainingItemCount } = first['metadata'] as JsonObject;
    assert.equal(remainingItemCount, 1);
    await same(`${PODS}?limit=2&continue=${String(token)}`);
    const accept = `${PROTOBUF.accept};as=PartialObjectMetadataList;${META}`;
    const bareList = said(await fixture.ask('GET', PODS, undefined, { accept })) as JsonObject;
    assert.equal(bareList['kind'], 'PartialObjectMetadataList');
    assert.equal((bareList['items'] as JsonObject[]).length, 3);
    await fixture.json(
      'POST',
      '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers',
      manifest('HorizontalPodAutoscaler'),
    );
    await same('/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers');
    await same('/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers');
  });

  it('in protobuf has only the metadata of custom kinds', async () => {
    const party = { apiVersion: 'example.com/v1', kind: 'Party', metadata: { name: 'a' } };
    const { ask, json, watch } = await createDefiningFixture(
      definition(version({ type: 'object' })),
    );
    await json('POST', PARTIES, party);
    const metadata = { accept: `${PROTOBUF.accept};as=PartialObjectMetadata;${META}` };
    const { items } = said(await ask('GET', PARTIES, undefined, metadata)) as JsonObject;
    const [item] = items as readonly { metadata: JsonObject }[];
    assert.equal(item!.metadata['name'], 'a');
    const { events } = await watch(`${PARTIES}?watch=1`, metadata);
    await settle();
    const { type, object } = eventIn(bytesOfEvent(events[0]!).whole);
    assert.deepEqual([type, (object as typeof item)!.metadata], ['ADDED', item!.metadata]);
    const either = { accept: `${PROTOBUF.accept},application/json` };
    assert.equal((await ask('GET', PARTIES, undefined, either)).type, 'list');
    assert.equal((await ask('GET', PARTIES, undefined, PROTOBUF)).status, 406);
  });

  it('shows each change of an object, although encoded items are cached', async () => {
    await fixture.json('POST', PODS, pod('a'));
    await same(PODS);
    const patch = { 'content-type': 'application/merge-patch+json' };
    await fixture.json('PATCH', `${PODS}/a`, { metadata: { labels: { more: 'yes' } } }, patch);
    await same(PODS);
    await fixture.json('DELETE', `${PODS}/a`);
    await same(PODS);
  });

  it('that refuses comes in the encoding that was asked for', async () => {
    await same(`${PODS}/none`);
    await same(`${PODS}/none`, YAML.accept);
    const none = await fixture.ask('GET', PODS, undefined, { accept: 'text/html' });
    assert.match(
      String((said(none) as JsonObject)['message']),
      /accepted: application\/json, application\/yaml, application\/vnd.kubernetes.protobuf$/,
    );
    const watch = await fixture.ask('GET', `${PODS}?watch=1`, undefined, YAML);
    assert.equal(watch.status, 406);
  });

  it('from discovery is available in protobuf too', async () => {
    for (const path of ['/apis', '/api/v1', '/apis/apps/v1', '/apis/apps']) await same(path);
    const accept = `${PROTOBUF.accept};g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList`;
    const served = await fixture.ask('GET', '/apis', undefined, { accept });
    assert.equal(served.headers['content-type'], accept);
    const { items } = decodeProtobuf((served as { bytes: Uint8Array }).bytes) as {
      items: unknown[];
    };
    assert.ok(items.length > 10);
  });

  it('to a watch has the same events in frames as in lines', async () => {
    const target = `${PODS}?watch=1&labelSelector=app%3Da&allowWatchBookmarks=true`;
    await fixture.json('POST', PODS, pod('a'));
    const [lines, frames] = [await fixture.watch(target), await fixture.watch(target, PROTOBUF)];
    const patch = { 'content-type': 'application/merge-patch+json' };
    await fixture.json('PATCH', `${PODS}/a`, { metadata: { labels: { more: 'yes' } } }, patch);
    await fixture.json('PATCH', `${PODS}/a`, { metadata: { labels: { app: 'b' } } }, patch);
    await same(PODS);
    await fixture.clock.advance(60_000);
    await settle();
    const inLine = ({ type, object }: ApiEvent): unknown => ({ type, object: bare(object) });
    const inFrame = (event: ApiEvent): unknown => {
      const { type, object } = eventIn(bytesOfEvent(event).whole);
      return { type, object: bare(object) };
    };
    assert.deepEqual(frames.events.map(inFrame), lines.events.map(inLine));
    assert.deepEqual(
      lines.events.map(({ type }) => type),
      ['ADDED', 'MODIFIED', 'DELETED', 'BOOKMARK'],
    );
  });
});
