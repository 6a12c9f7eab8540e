// A list in protobuf: an envelope around items that are encoded once, and cached for the next list or watch.

import { createPace } from '../../../runtime/index.ts';
import type { KeyValue } from '../../../consensus/index.ts';
import type { Exchange } from '../exchange.ts';
import { warningHeaders } from '../exchange.ts';
import type { ListHead } from '../protobuf/frames.ts';
import { listFrame } from '../protobuf/frames.ts';
import { CONTENT_TYPES } from '../request/accept.ts';
import type { ApiResponse } from '../request/api-request.ts';
import { mapped } from './mapped.ts';

/**
 * Encodes all items first, for their total length. If the list is larger than the cache, its items are encoded again
 * while it is sent, so that no list needs much memory.
 */
export async function encodedList(
  exchange: Exchange,
  head: ListHead,
  texts: readonly KeyValue[],
  itemOf: (text: KeyValue) => Uint8Array,
): Promise<ApiResponse> {
  let length = 0;
  const pace = createPace(exchange.gateway.clock);
  for (const text of texts) {
    length += itemOf(text).length;
    const rest = pace.rest();
    if (rest !== undefined) await rest;
  }
  return {
    type: 'pieces',
    status: 200,
    headers: { 'content-type': CONTENT_TYPES.protobuf, ...warningHeaders(exchange) },
    chunks: listFrame(head, length, mapped(texts, itemOf)),
  };
}
