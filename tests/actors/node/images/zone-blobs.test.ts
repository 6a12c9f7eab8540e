// The transfer of a blob between zones.

import assert from 'node:assert/strict';
import { requestZoneBlob, serveZoneBlobs } from '../../../../actors/node/images/zone-blobs.ts';
import { singleChunk } from '../../../../actors/objects/images/engine-content.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { createTiedZones } from '../../../mesh/federation/memory-federation.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

const BLOB = Buffer.alloc(5 * 1024 * 1024, 'layer');
const digest = `sha256:${'a'.repeat(64)}`;

describe('a blob of another zone', () => {
  const zones = createTiedZones(['paris', 'office', 'stranger']);
  const { clock } = createSimulation(1).peer('a');
  serveZoneBlobs(zones.of('paris'), async (zone, { offset }) =>
    zone === 'office'
      ? ok({ sizeBytes: BLOB.length, bytes: singleChunk(BLOB.subarray(offset)) })
      : failed(new SkeinError('forbidden', 'not shared')),
  );

  it('arrives from an offset on, although it is larger than a message', async () => {
    const opened = await requestZoneBlob(zones.of('office'), clock, 'paris', { digest, offset: 7 });
    assert.ok(opened.ok);
    const chunks: Uint8Array[] = [];
    for await (const chunk of opened.value.bytes) chunks.push(chunk);
    assert.equal(opened.value.sizeBytes, BLOB.length);
    assert.ok(Buffer.concat(chunks).equals(BLOB.subarray(7)));
  });

  it('is not found by a zone that may not have it', async () => {
    const opened = await requestZoneBlob(zones.of('stranger'), clock, 'paris', {
      digest,
      offset: 0,
    });
    assert.equal(opened.ok ? undefined : opened.error.code, 'not-found');
  });
});
