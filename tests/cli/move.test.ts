// `skein move --failover` states the loss, and needs a confirmation whatever the standby reports.

import { deepEqual, match } from 'node:assert/strict';
import type { ExtraResource } from '../../actors/api/extra-resources.ts';
import { EXIT } from '../../cli/shell/failure.ts';
import { ok } from '../../runtime/index.ts';
import { startApiServer } from './api-server.ts';

const UNBOUNDED = /all writes since the last snapshot are lost/;

describe('a failover from the command line', () => {
  for (const [what, standby, loss] of [
    ['a lag', { lagSeconds: 12 }, /up to the last 12 s are lost/],
    ['an unknown lag', { lagSeconds: 1_800_000_000, isLagUnknown: true }, UNBOUNDED],
    ['no snapshot', { problem: 'it does not respond' }, UNBOUNDED],
  ] as const) {
    it(`does not begin unconfirmed if the standby reports ${what}`, async () => {
      const verbs: string[] = [];
      const status = {
        primary: 'a',
        phase: 'Replicating',
        claims: [],
        standbys: [{ zone: 'b', ...standby }],
        unreplicated: [],
      };
      const moves: ExtraResource = {
        plural: 'moves',
        singular: 'move',
        kind: 'Move',
        verbs: ['get', 'create'],
        handler: ({ verb }) => {
          verbs.push(verb);
          return Promise.resolve(ok({ body: { metadata: { name: 'shop' }, spec: {}, status } }));
        },
      };
      const api = await startApiServer({ extras: [moves] });
      const { code, err } = await api.skein(['move', 'shop', '--to', 'b', '--failover']);
      await api.close();
      deepEqual([code, verbs], [EXIT.usage, ['get']]);
      match(err, loss);
    });
  }
});
