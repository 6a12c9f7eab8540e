// Small Compose projects behave under Skein as they did under Docker, except where the guide says otherwise.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { DIFFERENCES } from './compose-behaviour/differences.ts';
import {
  ANSWERS_FILE,
  MACHINE,
  startObserver,
  type DockerAnswers,
} from './compose-behaviour/observation.ts';
import { SCENARIOS } from './compose-behaviour/scenarios.ts';
import { useSite } from './site-fixture.ts';

const docker = JSON.parse(readFileSync(ANSWERS_FILE, 'utf8')) as DockerAnswers;

describe('the behaviour of a Compose project, compared with Docker', function () {
  const site = useSite(this, [MACHINE]);
  let observe: Awaited<ReturnType<typeof startObserver>>;
  before(async () => {
    await site()
      .machine(MACHINE)
      .run('tar -xzf skein-*.tar.gz --strip-components=1; ./skein install');
    observe = await startObserver(site(), 'skein compose');
  });

  for (const [name, scenario] of Object.entries(SCENARIOS)) {
    it(`is the same, or differs as listed: ${name}`, async () => {
      const { answers, output } = await observe(name, scenario);
      const differences = DIFFERENCES[name] ?? [];
      assert.deepEqual(
        answers,
        Object.assign({}, docker.scenarios[name], ...differences.map((one) => one.answers)),
      );
      const located = output
        .split('\n')
        .filter((line) => /^Warning: \S+ compose\.yaml:\d+: /.test(line))
        .join('\n');
      for (const { warning } of differences)
        if (warning !== undefined) assert.match(located, warning);
    });
  }
});
