// Each deliberate difference from Docker is a real one, and the guide lists it.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { DIFFERENCES } from '../../acceptance/compose-behaviour/differences.ts';
import {
  ANSWERS_FILE,
  type DockerAnswers,
} from '../../acceptance/compose-behaviour/observation.ts';

describe('a deliberate difference from Docker', () => {
  const { scenarios } = JSON.parse(readFileSync(ANSWERS_FILE, 'utf8')) as DockerAnswers;
  const guide = readFileSync('docs/reference/compose-differences.md', 'utf8');

  it("differs from Docker's recorded answer, and is in the guide", () => {
    for (const [name, differences] of Object.entries(DIFFERENCES)) {
      for (const { answers, listed } of differences) {
        assert.ok(guide.includes(listed), `the guide lacks "${listed}"`);
        for (const [what, answer] of Object.entries(answers))
          assert.notEqual(scenarios[name]?.[what] ?? answer, answer, `${name}: ${what}`);
      }
    }
  });
});
