// Detects cross-site requests from the headers that browsers send.

import { doesNotThrow, equal, throws } from 'node:assert/strict';
import { refuseForeignSite } from '../../../actors/api/cross-site-requests.ts';
import { createMemoryStore } from '../objects/memory-store.ts';
import { createFixture } from './api-fixture.ts';

const host = 'peer:6443';
/** How browsers call themselves. */
const browser = { host, 'user-agent': 'Mozilla/5.0 (X11; Linux x86_64)' };

describe('requests of other sites', () => {
  const own: readonly Record<string, string>[] = [
    { host },
    { host, 'sec-fetch-site': 'same-origin', origin: `https://${host}` },
    { host, 'sec-fetch-site': 'none' },
    { ...browser, origin: `https://${host}` },
    // Some write the port that https implies, and some do not.
    { ...browser, host: 'peer:443', origin: 'https://peer' },
    // A program that opens a WebSocket: the conformance tests of Kubernetes, and a dashboard in a pod.
    { host, 'user-agent': 'e2e.test/v1.37.2', origin: 'http://localhost' },
    { host: '10.96.0.1:443', origin: 'https://10.96.0.1:443' },
    // No page of another site can add a token.
    { ...browser, origin: 'http://dashboard', authorization: 'Bearer some' },
    // Passed on by a program that answers for its own page.
    { host, 'sec-fetch-site': 'cross-site', origin: 'null', 'x-forwarded-for': '127.0.0.1' },
  ];
  const foreign: readonly Record<string, string>[] = [
    { host, 'sec-fetch-site': 'cross-site' },
    { host, 'sec-fetch-site': 'same-site', origin: 'https://peer:30080' },
    { ...browser, origin: 'https://peer:30080' },
    { ...browser, origin: 'null' },
  ];

  it("are distinguished from those of programs, of users and of the API's own pages", () => {
    for (const headers of own)
      doesNotThrow(() => refuseForeignSite({ headers }, createMemoryStore().view));
    for (const headers of foreign)
      throws(
        () => refuseForeignSite({ headers }, createMemoryStore().view),
        /cross-site request from/,
      );
  });

  it('change nothing, whoever they claim to be', async () => {
    const { json } = await createFixture();
    const body = { metadata: { name: 'forged' } };
    const headers = { 'sec-fetch-site': 'cross-site', origin: 'https://example.org' };
    const answer = await json('POST', '/api/v1/namespaces', body, headers);
    equal(answer['code'], 403);
    equal((await json('GET', '/api/v1/namespaces/forged'))['code'], 404);
  });
});
