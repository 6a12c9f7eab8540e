// The list of rules that a silence may name is complete.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { RULE_NAMES } from '../../../../actors/zone/health/rule-names.ts';

describe('the names of rules', () => {
  it('include each rule and check in the source, and each rule in the documentation', () => {
    const source = readdirSync('actors', { recursive: true, encoding: 'utf8' })
      .filter((name) => /(health|resources|federation)\/.*\.ts$/.test(name))
      .map((name) => readFileSync(`actors/${name}`, 'utf8'))
      .join('');
    const [, table = ''] = readFileSync('docs/reference/findings.md', 'utf8').split(
      /^## (?:Rules|Checks of .*)$/m,
    );
    const named = [
      ...source.matchAll(/\b(?:rule|check)(?::| =) '([a-z -]+)'/g),
      ...table.matchAll(/^\| `([a-z-]+)` \|/gm),
    ].map(([, name]) => name!.replaceAll(' ', '-'));
    assert.ok(named.length > 80);
    assert.deepEqual(
      named.filter((name) => !RULE_NAMES.includes(name)),
      [],
    );
  });
});
