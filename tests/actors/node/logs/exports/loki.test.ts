// Log export to Loki: each line has its labels, and none is lost while Loki is down.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingHttpHeaders, type Server } from 'node:http';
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
import type { LogTarget } from '../../../../../actors/node/logs/exports/log-target.ts';
import type { LokiStream } from '../../../../../actors/node/logs/exports/loki-lines.ts';
import { createLokiTarget } from '../../../../../actors/node/logs/exports/loki-target.ts';
import type { OwnFile } from '../../../../../actors/node/logs/replicas/own-logs.ts';
import {
  createSystemClock,
  requestedWaitMs,
  type SkeinError,
} from '../../../../../runtime/index.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';

describe('logs that are exported to Loki', () => {
  let directory: string;
  let server: Server;
  let status: number;
  let asked: { readonly url: string | undefined; readonly headers: IncomingHttpHeaders }[];
  let target: LogTarget;
  let reply: string;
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
    [status, reply, asked, taken] = [204, 'entry too far behind', [], []];
    server = createServer((request, answer) => {
      void text(request).then((body) => {
        asked.push({ url: request.url, headers: request.headers });
        if (status === 204) taken.push(...(JSON.parse(body) as { streams: LokiStream[] }).streams);
        answer.writeHead(status, { 'retry-after': '30' }).end(status === 204 ? undefined : reply);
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

  const open = (files?: readonly OwnFile[]): Promise<ReplicationSession> => {
    const [file, cursor] = [join(directory, 'loki'), join(directory, 'exported.json')];
    const own = createDiskOwnLogs(directory);
    const link = createExportLink((target = createLokiTarget({ file, cursor, log })), 'one', own);
    return openReplicationSession(link, own, createSystemClock(), files ?? own.files(live()));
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

  it('are sent oldest first in each stream, across files, restarts and pods of one name', async () => {
    const paths = archivePaths(directory);
    const earlier = {
      uid: 'z',
      what: 'logs',
      namespace: 'shop',
      namespaceUid: 'ns',
      name: 'web-0',
    };
    writeFileSync(
      join(paths.pods, 'z.json'),
      JSON.stringify({ ...earlier, labels: { app: 'web' }, owners: [] }),
    );
    const written: string[] = [];
    // Files are hours apart, and the larger ones do not fit in a batch.
    const write = (path: string, hour: number, count: number): void => {
      const lines = Array.from({ length: count }, (_, at) => `${hour} ${at} ${'x'.repeat(200)}`);
      written.push(...lines);
      const time = `2026-01-01T0${hour}:00:00.000000000Z`;
      writeFileSync(path, lines.map((line) => `${time} stdout F ${line}\n`).join(''));
    };
    write(join(paths.inbox, 'z_main_2.000001.1000'), 0, 10);
    write(join(paths.inbox, 'z_main_10.000001.2000'), 2, 3_000);
    write(join(paths.inbox, 'a_main_0.000001.3000'), 4, 2_000);
    write(join(paths.inbox, 'a_main_0.000002.4000'), 6, 5);
    write(join(directory, 'main_1.log'), 8, 1);
    const own = createDiskOwnLogs(directory);
    const files = own.files([{ ...live()[0]!, attempt: 1, path: join(directory, 'main_1.log') }]);
    const session = await open(files);
    while (await session.round(files));
    assert.ok(texts().join() === written.join(), 'the lines are out of order');
  });

  it('are retained after a rate limit, or a 400 that is not about them', async () => {
    const file = openLogFile(join(directory, 'main_0.log'), { logFileBytes: 1e9, logFiles: 3 });
    file.write('stdout', Buffer.from('one\n'));
    file.close();
    reply = 'The plain HTTP request was sent to HTTPS port';
    for (status of [400, 429]) {
      await assert.rejects(
        send(await open()),
        (error: SkeinError) => requestedWaitMs(error) === 30_000,
      );
      assert.match(target.problem() ?? '', /cannot be sent .*plain HTTP request/);
    }
    status = 204;
    await send(await open());
    assert.deepEqual([texts(), target.problem()], [['one'], undefined]);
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
    assert.match(target.problem() ?? '', /rejected log lines .*entry too far behind/);
    writeFileSync(join(directory, 'loki'), 'loki.example.org');
    file.write('stdout', Buffer.from('newer\n'));
    file.close();
    await assert.rejects(send(session), /the first line of .*loki must be a URL such as https:/);
  });
});
