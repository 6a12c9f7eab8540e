// Shorthands for requests on the objects of one kind in one namespace.

import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import type { KindName } from '../../../actors/kinds/kinds.ts';
import type { Question } from './question.ts';
import { named, subjectOf } from './subjects.ts';

export const MERGE = 'application/merge-patch+json';
export const STRATEGIC = 'application/strategic-merge-patch+json';
export const JSON_PATCH = 'application/json-patch+json';
export const APPLY = 'application/apply-patch+yaml';
export const TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io';

/** The requests of one scenario, given the name of its namespace. */
export type Story = (namespace: string) => readonly Question[];

/** Compares the managed fields instead of the object. */
export const shown = (question: Question): Question => ({ ...question, managers: true });

export function asking(kind: KindName, namespace: string) {
  const subject = subjectOf(kind);
  return askingAt(subject.collection(namespace), (name) =>
    named(subject, subject.bodies[0]!, name, namespace),
  );
}

/** For the collection `all`, for which `goodOne` builds valid objects. */
export function askingAt(all: string, goodOne: (name: string) => JsonObject) {
  const good = (name: string, body: JsonObject = {}): JsonObject => ({ ...goodOne(name), ...body });
  return {
    all,
    good,
    make: (name: string, body: JsonObject = {}, query = ''): Question => ({
      method: 'POST',
      target: all + query,
      body: good(name, body),
    }),
    get: (name: string, query = '', accept?: string): Question => ({
      method: 'GET',
      target: `${all}/${name}${query}`,
      ...(accept === undefined ? {} : { accept }),
    }),
    list: (query = '', accept?: string): Question => ({
      method: 'GET',
      target: all + query,
      ...(accept === undefined ? {} : { accept }),
    }),
    put: (name: string, body: unknown, onAnswer?: number): Question => ({
      method: 'PUT',
      target: `${all}/${name}`,
      body,
      ...(onAnswer === undefined ? {} : { onAnswer }),
    }),
    patch: (name: string, type: string, body: unknown): Question => ({
      method: 'PATCH',
      target: `${all}/${name}`,
      type,
      body,
    }),
    apply: (name: string, manager: string, body: unknown, query = ''): Question => ({
      method: 'PATCH',
      target: `${all}/${name}?fieldManager=${manager}${query}`,
      type: APPLY,
      body,
    }),
    remove: (name: string, options?: JsonObject): Question => ({
      method: 'DELETE',
      target: `${all}/${name}`,
      ...(options === undefined ? {} : { body: options }),
    }),
  };
}
