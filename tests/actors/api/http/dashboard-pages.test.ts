// The files of the dashboard as a browser gets them, without a browser.

import { equal, match } from 'node:assert/strict';
import { gunzipSync } from 'node:zlib';
import { createDashboardPages } from '../../../../actors/api/http/dashboard-pages.ts';

const get = (path: string, headers: Record<string, string> = {}) => ({
  method: 'GET',
  path,
  headers,
});

describe('the files of the dashboard', () => {
  const pages = createDashboardPages((name) => `text of ${name}`);

  it('are compressed for browsers and served with a policy that loads nothing from elsewhere', () => {
    const answer = pages(get('/ui/', { 'accept-encoding': 'gzip, br' }));
    if (answer?.type !== 'bytes') throw new Error(`not a file: ${answer?.type}`);
    equal(gunzipSync(answer.bytes).toString(), 'text of dist/program/dashboard/page.html');
    match(
      String(answer.headers['content-security-policy']),
      /^default-src 'none'; script-src 'self'/,
    );
    const tag = String(answer.headers['etag']);
    equal(pages(get('/ui/', { 'if-none-match': tag }))?.status, 304);
  });

  it('leave all other paths to the API, and redirect browsers from its root to the page', () => {
    equal(pages(get('/api')), undefined);
    equal(pages(get('/', { accept: 'application/json' })), undefined);
    equal(pages(get('/', { accept: 'text/html,*/*' }))?.headers['location'], '/ui/');
    for (const path of ['/ui/constructor', '/ui/../package.json'])
      equal(pages(get(path))?.status, 404);
    equal(pages({ ...get('/ui/'), method: 'POST' })?.status, 405);
  });

  it('include the scripts that the page loads on demand', () => {
    const { status, headers } = pages(get('/ui/chunk_A1B2.js'))!;
    equal(`${status} ${String(headers['content-type'])}`, '200 text/javascript; charset=utf-8');
    for (const path of ['/ui/../skein.js', '/ui/a/b.js']) equal(pages(get(path))?.status, 404);
  });

  it('say what to do when they were never built', () => {
    const unbuilt = createDashboardPages(() => {
      throw new Error('ENOENT');
    });
    const answer = unbuilt(get('/ui/'));
    match(answer?.type === 'text' ? answer.text : '', /npm run build/);
  });
});
