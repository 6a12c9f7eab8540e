// The CEL variable `device` in device selectors: the device's attributes and capacities, by domain.

import { Amount } from '../../cel/library/quantities.ts';
import { Version } from '../../cel/library/versions.ts';
import { Entries, MapValue, type Value } from '../../cel/values.ts';
import type { Device, DeviceAttribute } from './device-kinds.ts';

/** `example.com/name` is `name` in the domain `example.com`; a name alone belongs to the driver. */
export function domainAndName(name: string, driver: string): readonly [string, string] {
  const slash = name.indexOf('/');
  return slash === -1 ? [driver, name] : [name.slice(0, slash), name.slice(slash + 1)];
}

const NOTHING = new Entries([]);

/** Attributes or capacities by domain. An unknown domain yields an empty map. */
class Domains extends MapValue {
  readonly #domains: ReadonlyMap<Value, MapValue>;

  constructor(domains: ReadonlyMap<Value, MapValue>) {
    super();
    this.#domains = domains;
  }

  get size(): number {
    return this.#domains.size;
  }

  find(key: Value): Value {
    return this.#domains.get(key) ?? NOTHING;
  }

  override has(key: Value): boolean {
    return this.#domains.has(key);
  }

  keys(): readonly Value[] {
    return [...this.#domains.keys()];
  }
}

function byDomain<T>(
  driver: string,
  fields: Readonly<Record<string, T>>,
  valueOf: (field: T) => Value,
): Domains {
  const domains = new Map<string, [string, Value][]>();
  for (const [given, field] of Object.entries(fields)) {
    const [domain, name] = domainAndName(given, driver);
    domains.getOrInsert(domain, []).push([name, valueOf(field)]);
  }
  return new Domains(new Map([...domains].map(([name, known]) => [name, new Entries(known)])));
}

function attributeValue({ bool, int, string, version }: DeviceAttribute): Value {
  return version === undefined ? (int ?? bool ?? string ?? '') : Version.parse(version);
}

/** Attributes and capacities are only read if a selector names them. */
export const seenDevice = (driver: string, device: Readonly<Device>) => ({
  driver,
  allowMultipleAllocations: device.allowMultipleAllocations === true,
  get attributes() {
    return byDomain(driver, device.attributes ?? {}, attributeValue);
  },
  get capacity() {
    return byDomain(driver, device.capacity ?? {}, ({ value }) => Amount.parse(value));
  },
});
