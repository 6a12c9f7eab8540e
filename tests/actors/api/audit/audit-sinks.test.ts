// Audit sinks: a file that is rotated when it is full, and a server that may be down.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { AuditEvent } from '../../../../actors/api/audit/audit-event.ts';
import { createAuditFile } from '../../../../actors/api/audit/sinks/audit-file.ts';
import { openAudit } from '../../../../actors/api/audit/sinks/open-audit.ts';
import { createSystemClock } from '../../../../runtime/index.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

const event = (auditID: string): AuditEvent => ({
  kind: 'Event',
  apiVersion: 'audit.k8s.io/v1',
  auditID,
  stage: 'ResponseComplete',
});

describe('audit sinks', () => {
  const clock = createSystemClock();
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'skein-audit-'))));
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const idsIn = (name: string): readonly string[] =>
    readFileSync(join(folder, name), 'utf8')
      .trimEnd()
      .split('\n')
      .map((line) => (JSON.parse(line) as AuditEvent).auditID);

  it('rotate a full file, and retain as many as configured', async () => {
    const log = createRingLogger(clock);
    const path = join(folder, 'audit.log');
    const line = JSON.stringify(event('1')).length + 1;
    const standing = { ...clock, wallMs: () => Date.UTC(2026, 0) };
    for (const id of ['1', '2', '3', '4', '5']) {
      // Each time as after a new start of the peer.
      const file = createAuditFile({ path, sizeBytes: line, count: 2, ageMs: 0 }, standing, log);
      file.write(event(id));
      await file.close();
    }
    const old = readdirSync(folder)
      .filter((name) => name !== 'audit.log')
      .toSorted();
    assert.deepEqual([...old, 'audit.log'].flatMap(idsIn), ['3', '4', '5']);
  });

  it('drop events that the disk does not take, report that, and continue', async () => {
    const log = createRingLogger(clock);
    const path = join(folder, 'audit.log');
    const file = createAuditFile({ path, sizeBytes: 1_000, count: 0, ageMs: 0 }, clock, log);
    // A folder in the place of the file.
    rmSync(folder, { recursive: true });
    file.write(event('lost'));
    await file.close();
    assert.match(JSON.stringify(log.lines()), /audit events were dropped.*ENOENT/);
    mkdirSync(folder);
    file.write(event('kept'));
    await file.close();
    assert.deepEqual(idsIn('audit.log'), ['kept']);
  });

  it('send events in batches, again when the server refuses them', async () => {
    const bodies: { kind: string; items: readonly AuditEvent[] }[] = [];
    let refusals = 1;
    const server = createServer((request, response) => {
      const chunks: Buffer[] = [];
      request.on('data', (chunk: Buffer) => chunks.push(chunk));
      request.on('end', () => {
        assert.equal(request.headers.authorization, 'Bearer secret');
        const isRefused = refusals-- > 0;
        if (!isRefused) bodies.push(JSON.parse(Buffer.concat(chunks).toString()));
        response.writeHead(isRefused ? 503 : 200).end();
      });
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const [policy, webhook] = [join(folder, 'policy.yaml'), join(folder, 'hook.yaml')];
    writeFileSync(
      policy,
      '{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata}]}',
    );
    writeFileSync(
      webhook,
      `{clusters: [{name: a, cluster: {server: "http://127.0.0.1:${port}/events"}}],
        users: [{name: b, user: {token: secret}}]}`,
    );
    const desk = openAudit({ policy, webhook }, clock, createRingLogger(clock));
    for (const id of ['1', '2', '3']) desk.write(event(id));
    await desk.close();
    server.close();
    assert.deepEqual(
      bodies.map(({ kind, items }) => [kind, items.map(({ auditID }) => auditID)]),
      [['EventList', ['1', '2', '3']]],
    );
  });

  it('name the file that cannot be used, before a peer starts', () => {
    const policy = join(folder, 'policy.yaml');
    const opened = () => openAudit({ policy }, clock, createRingLogger(clock));
    assert.throws(opened, /cannot use .*policy.yaml for the audit log: ENOENT/);
    writeFileSync(policy, 'rules: []');
    assert.throws(opened, /invalid audit policy: .*rules: Required value/);
  });
});
