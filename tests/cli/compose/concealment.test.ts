// A container runs the same commands whether or not their variables are concealed in a Secret.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { translate } from './translation.ts';
import { templateOf } from '../../../cli/compose/translate/pod-template.ts';
import { expandVariables } from '../../../actors/node/containers/manifest/variable-expansion.ts';
import { revealCommand } from '../../../actors/kinds/pod/concealed-command.ts';

const MARK = 'canary';
const values = fc
  .array(fc.constantFrom(MARK, ' ', "'", '"', '\\', '$', '$$', '$(A)', ')', ';', '*', 'é', '\n'), {
    maxLength: 6,
  })
  .map((parts) => `${MARK}${parts.join('')}`);

describe('a variable in a command', () => {
  it('reaches the program unchanged, and shows only in a Secret', async () => {
    const words = ['printf', '%s|', '$$(A) $$${VALUE}$$', '${VALUE}'];
    const service = {
      image: 'a',
      command: words,
      healthcheck: { test: ['CMD', ...words] },
      pre_stop: [{ command: words }],
    };
    await fc.assert(
      fc.property(values, (value) => {
        const text = JSON.stringify({ services: { web: service } });
        const { prerequisites, workload } = translate(text, {}, { variables: { VALUE: value } })
          .services[0]!;
        assert.doesNotMatch(JSON.stringify(workload), new RegExp(MARK));
        const env = prerequisites.find(({ kind }) => kind === 'Secret')!['stringData'] as Record<
          string,
          string
        >;
        const { args, readinessProbe, lifecycle } = templateOf(workload).spec!.containers[0]!;
        const expected = ['printf', '%s|', `$(A) $${value}$`, value];
        assert.deepEqual(
          args!.map((word) => expandVariables(word, env)),
          expected,
        );
        for (const { command = [] } of [readinessProbe!.exec!, lifecycle!.preStop!.exec!]) {
          assert.deepEqual(
            revealCommand(command, (name) => env[name]),
            expected,
          );
          const printed = execFileSync(command[0]!, command.slice(1), { env, encoding: 'utf8' });
          assert.equal(printed, `${expected.slice(2).join('|')}|`);
        }
      }),
      { numRuns: 40 },
    );
  });

  it('does not hide a database from the rule against two servers', () => {
    const db = { image: 'a', command: 'postgres -c user=${USER}', scale: 2, volumes: ['data:/d'] };
    const text = JSON.stringify({ services: { db }, volumes: { data: {} } });
    assert.match(
      translate(text, {}, { variables: { USER: 'postgres' } }).errors.join(),
      /two database servers/,
    );
  });
});
