// What a request for a log asks of the pod's peer.

import assert from 'node:assert/strict';
import { parseCriLine } from '../../../../actors/objects/logs/cri-log.ts';
import { createLogOutput } from '../../../../actors/node/containers/streams/log-output.ts';
import { Readable } from 'node:stream';
import type { JsonObject } from '../../../../actors/api/request/json-object.ts';
import { createFakeStreams, type FakeStreams } from '../fake-streams.ts';
import { createFixture, type Fixture } from '../api-fixture.ts';

const PODS = '/api/v1/namespaces/default/pods';
const container = (name: string): JsonObject => ({ name, image: 'none', command: ['true'] });

describe("a pod's log", () => {
  let fixture: Fixture;
  let streams: FakeStreams;

  beforeEach(async () => {
    streams = createFakeStreams();
    fixture = await createFixture({ streams });
    const make = (name: string, spec: JsonObject): Promise<JsonObject> =>
      fixture.json('POST', PODS, { metadata: { name }, spec });
    await make('one', { nodeName: 'n1', containers: [container('main')] });
    await make('two', { nodeName: 'n1', containers: [container('a'), container('b')] });
    await make('loose', { containers: [container('main')] });
  });

  it("is requested from the pod's node, with the options of the query", async () => {
    const query =
      'follow=true&previous=1&timestamps=true&tailLines=5&limitBytes=100&sinceSeconds=10';
    const response = await fixture.ask('GET', `${PODS}/one/log?${query}`);
    assert.equal(response.type, 'stream');
    assert.equal(response.headers['content-type'], 'text/plain');
    const [asked] = streams.logRequests;
    assert.equal(asked?.target.node, 'n1');
    assert.deepEqual(asked.options, {
      container: 'main',
      follow: true,
      previous: true,
      timestamps: true,
      tailLines: 5,
      limitBytes: 100,
      sinceMs: Date.parse('2026-11-22T11:59:50Z'),
    });
  });

  it('begins at sinceTime', async () => {
    await fixture.ask('GET', `${PODS}/one/log?sinceTime=2026-11-22T11:59:00Z`);
    assert.equal(streams.logRequests[0]?.options.sinceMs, Date.parse('2026-11-22T11:59:00Z'));
  });

  it('has only the lines of the last seconds when the node has done what it was asked', async () => {
    await fixture.ask('GET', `${PODS}/one/log?sinceSeconds=10`);
    const { take } = createLogOutput(streams.logRequests[0]!.options);
    const lines = ['2026-11-22T11:59:49Z stdout F old', '2026-11-22T11:59:51Z stdout F new'];
    assert.equal(
      lines.map((line) => take(parseCriLine(Buffer.from(line))!)?.toString()).join(''),
      'new\n',
    );
  });

  it('needs a container where there are several', async () => {
    const refused = await fixture.json('GET', `${PODS}/two/log`);
    assert.equal(
      refused['message'],
      'a container name must be specified for pod two, choose one of: [a b]',
    );
    await fixture.ask('GET', `${PODS}/two/log?container=b`);
    assert.equal(streams.logRequests[0]?.options.container, 'b');
  });

  it('is refused with 400 for an unbound pod, an unknown container and wrong values', async () => {
    for (const target of [
      'loose/log',
      'one/log?container=x',
      'one/log?tailLines=-1',
      'one/log?limitBytes=0',
      'one/log?follow=perhaps',
      'one/log?sinceTime=yesterday',
      'one/log?sinceTime=2026-11-22T11:59:00Z&sinceSeconds=1',
    ]) {
      assert.equal((await fixture.json('GET', `${PODS}/${target}`))['code'], 400, target);
    }
    assert.equal((await fixture.json('GET', `${PODS}/nope/log`))['code'], 404);
    assert.deepEqual(streams.logRequests, []);
  });

  it('says what a container waits for, unless it has run before', async () => {
    streams.log = undefined;
    const state = { waiting: { reason: 'ErrImagePull' } };
    const lastState = { terminated: { exitCode: 1 } };
    const pod = await fixture.json('GET', `${PODS}/two`);
    const containerStatuses = [
      { name: 'a', state },
      { name: 'b', state, lastState },
    ];
    await fixture.json('PUT', `${PODS}/two/status`, { ...pod, status: { containerStatuses } });
    const refusal = async (name: string) => {
      const { code, message } = await fixture.json('GET', `${PODS}/two/log?container=${name}`);
      return [code, message];
    };
    assert.deepEqual(await refusal('a'), [
      400,
      'container "a" in pod "two" is waiting to start: ErrImagePull',
    ]);
    assert.deepEqual(await refusal('b'), [400, 'no such container has started there']);
  });

  it('hands on what the peer sends', async () => {
    streams.log = Readable.from(['a\n', 'b\n']);
    const response = await fixture.ask('GET', `${PODS}/one/log`);
    const chunks: string[] = [];
    if (response.type === 'stream') for await (const chunk of response.stream) chunks.push(chunk);
    assert.deepEqual(chunks, ['a\n', 'b\n']);
  });
});
