// Adapter: scrapes a pod over HTTP, at its own address, without following redirects and without credentials.

import type { IncomingMessage } from 'node:http';
import {
  abortWithin,
  asSkeinError,
  failed,
  ok,
  readHttpResponse,
  sendHttpRequest,
  SkeinError,
} from '../../../../runtime/index.ts';
import { RESPONSE_LIMIT_BYTES, SCRAPE_TIMEOUT_MS } from './scrape-target.ts';
import type { Scrape, ScrapeAddress } from './scrape-target.ts';

const HEADERS = {
  accept: 'text/plain;version=0.0.4, application/openmetrics-text;version=1.0.0;q=0.8, */*;q=0.1',
  'accept-encoding': 'identity',
  'user-agent': 'skein-metrics',
  'x-prometheus-scrape-timeout-seconds': String(SCRAPE_TIMEOUT_MS / 1_000),
};

/** How far from the end `# EOF` is looked for. */
const TAIL_BYTES = 4_096;

export const scrapeByHttp: Scrape = async (address, signal) => {
  const deadline = abortWithin(signal, SCRAPE_TIMEOUT_MS);
  try {
    return ok(await bodyOf(await send(address, deadline)));
  } catch (error) {
    if (!deadline.aborted || signal.aborted) return failed(asSkeinError(error));
    const why = `the scrape timed out after ${SCRAPE_TIMEOUT_MS / 1_000} s`;
    return failed(new SkeinError('timeout', why));
  }
};

const send = (
  { host, port, path, isTls }: ScrapeAddress,
  signal: AbortSignal,
): Promise<IncomingMessage> =>
  sendHttpRequest(new URL(isTls ? 'https://pod' : 'http://pod'), {
    hostname: host,
    port,
    path,
    signal,
    agent: false,
    headers: HEADERS,
    // A pod's certificate need not be valid for its address.
    rejectUnauthorized: false,
  });

async function bodyOf(response: IncomingMessage): Promise<Buffer> {
  const { statusCode = 0, headers } = response;
  if (statusCode !== 200) {
    response.destroy();
    const more = statusCode >= 300 && statusCode < 400 ? ', and redirects are not followed' : '';
    throw new SkeinError('unavailable', `the target responded with status ${statusCode}${more}`);
  }
  if (headers['content-encoding'] === 'gzip') {
    response.destroy();
    throw new SkeinError(
      'unavailable',
      'the response is compressed, although the request did not accept compression',
    );
  }
  const { body } = await readHttpResponse(response, RESPONSE_LIMIT_BYTES);
  const isOpenMetrics = headers['content-type']?.includes('openmetrics') === true;
  const tail = body.subarray(-TAIL_BYTES).toString();
  if (isOpenMetrics && !tail.trimEnd().endsWith('# EOF')) {
    throw new SkeinError('unavailable', 'the response was truncated');
  }
  return body;
}
