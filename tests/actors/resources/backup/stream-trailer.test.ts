// The trailer of a volume's stream between peers tells a complete stream from one whose sender was killed.

import { deepEqual, rejects } from 'node:assert/strict';
import { Readable } from 'node:stream';
import { withoutTrailer, withTrailer } from '../../../../actors/resources/backup/stream-trailer.ts';
import { collect } from '../../node/storage/snapshot-store-contract.ts';

describe('a stream with a trailer', () => {
  it('arrives unchanged in chunks of any size, and fails wherever it is cut', async () => {
    const data = Buffer.from('the files of a volume, in one stream');
    const sent = await collect(withTrailer(Readable.from([data])));
    const receive = (...chunks: Buffer[]) => collect(withoutTrailer(Readable.from(chunks)));
    for (let at = 0; at < sent.length; at++) {
      deepEqual(await receive(sent.subarray(0, at), sent.subarray(at)), data);
      await rejects(receive(sent.subarray(0, at)), { code: 'unavailable' });
    }
  });
});
