// Runs the randomised tests with fresh random seeds: `npm run test:seeds -- --rounds 3 actors/kinds`.
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

const { values, positionals: places } = parseArgs({
  allowPositionals: true,
  options: { rounds: { type: 'string', default: '1' }, seed: { type: 'string' } },
});
const mocha = createRequire(import.meta.url).resolve('mocha/bin/mocha.js');
const tests = join('dist', 'tests');
/**
 * The randomised tests, recognised by their import of fast-check or seeds.js. The torture and conformance tests have
 * their own commands.
 */
const files = readdirSync(tests, { recursive: true })
  .filter((name) => name.endsWith('.test.js') && !/^(torture|conformance)\//.test(name))
  .filter((name) => places.length === 0 || places.some((place) => name.startsWith(place)))
  .map((name) => join(tests, name))
  .filter((file) => /from '(fast-check|.*\/seeds\.js)'/.test(readFileSync(file, 'utf8')));

for (let round = 0; round < Number(values.rounds); round++) {
  const seed = values.seed ?? String(randomInt(2 ** 30));
  const replay = `SKEIN_SEED=${seed} npx mocha FILE`;
  console.log(`seed ${seed}, ${files.length} files; to replay a failing file: ${replay}`);
  const { status } = spawnSync(
    process.execPath,
    [mocha, '--parallel', '--jobs=2', '--timeout=3600000', '--reporter=dot', ...files],
    { stdio: 'inherit', env: { ...process.env, SKEIN_SEED: seed } },
  );
  if (status === 0) continue;
  console.log(`failed with seed ${seed}: ${replay}`);
  process.exit(1);
}
