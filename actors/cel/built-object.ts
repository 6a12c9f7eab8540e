// An object that a CEL expression has constructed, such as `Object{spec: ...}`.

import type { ObjectType } from './value-type.ts';
import { MapValue, type Value } from './values.ts';

export class BuiltObject extends MapValue {
  readonly type: ObjectType;
  readonly #fields: ReadonlyMap<string, Value>;

  constructor(type: ObjectType, fields: Iterable<readonly [string, Value]>) {
    super();
    this.type = type;
    this.#fields = new Map(fields);
  }

  get size(): number {
    return this.#fields.size;
  }

  find(key: Value): Value | undefined {
    return typeof key === 'string' ? this.#fields.get(key) : undefined;
  }

  keys(): readonly Value[] {
    return [...this.#fields.keys()];
  }
}
