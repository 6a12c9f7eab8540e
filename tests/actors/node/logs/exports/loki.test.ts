// Log export to Loki: each line has its labels, and none is lost while Loki is down.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { IncomingHttpHeaders, Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { openLogFile } from '../../../../../actors/node/containers/keeper/log-file.ts';
import { archivePaths } from '../../../../../actors/node/logs/archive-paths.ts';
import { openReplicationSession } from '../../../../../actors/node/logs/replicas/replica-session.ts';
import type { ReplicationSession } from '../../../../../actors/node/logs/replicas/replica-session.ts';
import { createDiskOwnLogs } from '../../../../../actors/node/logs/replicas/disk/disk-own-logs.ts';
import { createExportLink } from '../../../../../actors/node/logs/exports/export-link.ts';
import type { LokiStream } from '../../../../../actors/node/logs/exports/loki-lines.ts';
import { createLokiTarget } from '../../../../../actors/node/logs/exports/loki-target.ts';
import { createRingLogger, createSystemClock } from '../../../../../runtime/index.ts';

describe('logs that are exported to Loki', () => {
  let directory: string;
  let server: Server;
  let status: number;
  let asked: { readonly url: string | undefined; readonly headers: IncomingHttpHeaders }[];
  let taken: LokiStream[];
  const log = createRingLogger(createSystemClock());
  const live = () => [
    { podUid: 'a', container: 'main', attempt: 0, path: join(directory, 'main_0.log') },
  ];

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'skein-loki-'));
    const places = archivePaths(directory);
    for (const path of Object.values(places)) mkdirSync(path);
    const pod = { uid: 'a', what: 'logs', namespace: 'shop', namespaceUid: 'ns', name: 'web-0' };
    const record = JSON.stringify({ ...pod, labels: { app: 'web' }, owners: [] });
    writeFileSync(join(places.pods, 'a.json'), record);
    [status, asked, taken] = [204, [], []];
    server = createServer((request, answer) => {
      void text(request).then((body) => {
        asked.push({ url: request.url, headers: request.headers });
        if (status === 204) taken.push(...(JSON.parse(body) as { streams: LokiStream[] }).streams);
        answer.writeHead(status).end(status === 204 ? undefined : 'entry too far behind');
      });
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const lines = [`http://anna:pass%20word@127.0.0.1:${port}`, 'X-Scope-OrgID: team-a', ''];
    writeFileSync(join(directory, 'loki'), lines.join('\n'));
  });
  afterEach(() => {
    server.closeAllConnections();
    server.close();
    rmSync(directory, { recursive: true });
  });

  const open = (): Promise<ReplicationSession> => {
    const [file, cursor] = [join(directory, 'loki'), join(directory, 'exported.json')];
    const own = createDiskOwnLogs(directory);
    const link = createExportLink(createLokiTarget({ file, cursor, log }), 'one');
    return openReplicationSession(link, own, createSystemClock(), own.files(live()));
  };
  const send = async (session: ReplicationSession): Promise<void> => {
    while (await session.round(createDiskOwnLogs(directory).files(live())));
  };
  const texts = (): readonly string[] =>
    taken.flatMap(({ values }) => values.map(([, line]) => line));

  it('have labels and times, and resume where they stopped after both were down', async () => {
    const file = openLogFile(join(directory, 'main_0.log'), { logFileBytes: 1e9, logFiles: 3 });
    const beganMs = Date.now();
    file.write('stdout', Buffer.from('one\ntwo\n'));
    file.write('stderr', Buffer.from('a fault\n'));
    const session = await open();
    await send(session);
    const place = { namespace: 'shop', pod: 'web-0', container: 'main', node: 'one', app: 'web' };
    assert.deepEqual(
      taken.map(({ stream }) => stream),
      [
        { ...place, stream: 'stdout' },
        { ...place, stream: 'stderr' },
      ],
    );
    const [nanoseconds] = taken[0]!.values[0]!;
    const atMs = Number(BigInt(nanoseconds) / 1_000_000n);
    assert.ok(atMs >= beganMs && atMs <= Date.now(), nanoseconds);
    const [{ url, headers }] = asked as [(typeof asked)[0]];
    assert.equal(url, '/loki/api/v1/push');
    assert.equal(
      headers.authorization,
      `Basic ${Buffer.from('anna:pass word').toString('base64')}`,
    );
    assert.equal(headers['x-scope-orgid'], 'team-a');
    status = 503;
    file.write('stdout', Buffer.from('three\n'));
    await assert.rejects(send(session), /responded with status 503/);
    status = 204;
    file.write('stdout', Buffer.from('four\n'));
    file.close();
    await send(await open());
    assert.deepEqual(texts(), ['one', 'two', 'a fault', 'three', 'four']);
    await send(await open());
    assert.equal(texts().length, 5);
  });

  it('are not blocked by lines that Loki will never accept, and name a file without a URL', async () => {
    const file = openLogFile(join(directory, 'main_0.log'), { logFileBytes: 1e9, logFiles: 3 });
    const session = await open();
    status = 400;
    file.write('stdout', Buffer.from('too old\n'));
    await send(session);
    status = 204;
    file.write('stdout', Buffer.from('new\n'));
    await send(session);
    assert.deepEqual(texts(), ['new']);
    assert.equal(log.lines().length, 1);
    writeFileSync(join(directory, 'loki'), 'loki.example.org');
    file.write('stdout', Buffer.from('newer\n'));
    file.close();
    await assert.rejects(send(session), /the first line of .*loki must be a URL such as https:/);
  });
});
