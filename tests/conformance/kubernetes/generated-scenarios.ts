// Random scenarios: objects of every kind are created, updated and patched, and most are invalid somewhere.

import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { APPLY, MERGE, STRATEGIC } from './asking.ts';
import type { Chance } from './chance.ts';
import type { Question, Scenario } from './question.ts';
import { spoiled } from './spoiling.ts';
import type { Subject } from './subjects.ts';
import { named, subjectsOfTests } from './subjects.ts';

/** Not the name of the scenario: that is a namespace. */
const nameIn = (namespace: string): string => `web-${namespace}`;

const makes = (subject: Subject, body: JsonObject, namespace: string): Question => ({
  method: 'POST',
  target: subject.collection(namespace),
  body: named(subject, body, nameIn(namespace), namespace),
});

/** The object without its identifying fields, for use in a patch. */
function partOf({ apiVersion: _a, kind: _k, metadata: _m, ...rest }: JsonObject): JsonObject {
  return rest;
}

/** Creates one valid or mutated object, changes it in some way, and reads it. */
export function generatedScenario(chance: Chance, subject: Subject, name: string): Scenario {
  const good = chance.pick(subject.bodies);
  const bad = spoiled(chance, subject.schema, good);
  const path = `${subject.collection(name)}/${nameIn(name)}`;
  const inspect: Question = { method: 'GET', target: path };
  const whole = named(subject, bad, nameIn(name), name);
  const change = chance.pick<() => readonly Question[]>([
    () => [makes(subject, bad, name)],
    () => [makes(subject, bad, name)],
    () => [makes(subject, good, name), { method: 'PUT', target: path, body: whole }],
    () => [
      makes(subject, good, name),
      { method: 'PATCH', target: path, type: MERGE, body: partOf(bad) },
    ],
    () => [
      makes(subject, good, name),
      { method: 'PATCH', target: path, type: STRATEGIC, body: partOf(bad) },
    ],
    () => [
      makes(subject, good, name),
      { method: 'PATCH', target: `${path}?fieldManager=b&force=true`, type: APPLY, body: whole },
    ],
  ]);
  return { name, questions: [...change(), inspect] };
}

/** So many scenarios, kind after kind. */
export function generatedScenarios(
  chance: Chance,
  count: number,
  prefix: string,
): readonly Scenario[] {
  return Array.from({ length: count }, (_, at) => {
    const subject = subjectsOfTests[at % subjectsOfTests.length]!;
    return generatedScenario(chance, subject, `${prefix}-${at}`);
  });
}
