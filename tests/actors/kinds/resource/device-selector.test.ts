// Selectors of devices mean what they mean in Kubernetes, and cannot keep a peer busy.

import assert from 'node:assert/strict';
import type { Device } from '../../../../actors/kinds/resource/device-kinds.ts';
import { compileSelector } from '../../../../actors/kinds/resource/device-selector.ts';

const DRIVER = 'gpu.example.com';
const gpu: Device = {
  name: 'gpu-0',
  attributes: {
    ready: { bool: true },
    cores: { int: 8 },
    model: { string: 'A100-SXM' },
    'gpu.example.com/firmware': { version: '1.10.0-rc.2' },
    'rack.example.com/numa': { int: 1 },
  },
  capacity: { memory: { value: '40Gi' } },
};

/** True, false, or the beginning of why not. */
function outcome(expression: string, device = gpu): boolean | string {
  const selector = compileSelector(expression);
  if ('problem' in selector) return selector.problem.split('\n')[0]!;
  try {
    return selector.matches(DRIVER, device);
  } catch (error) {
    return (error as Error).message.split('\n')[0]!;
  }
}

const own = 'device.attributes["gpu.example.com"]';
const memory = 'device.capacity["gpu.example.com"].memory';

const rows: readonly (readonly [string, boolean | string])[] = [
  ['true', true],
  ['device.driver == "gpu.example.com"', true],
  [`${own}.ready && ${own}["cores"] > 4`, true],
  [`${own}.model == "fish"`, false],
  ['device.attributes["rack.example.com"].numa == 1', true],
  [`${own}.firmware.isGreaterThan(semver("1.9.0"))`, true],
  [`${own}.firmware.isLessThan(semver("1.10.0"))`, true],
  [`${own}.firmware.isLessThan(semver("1.10.0-rc.10"))`, true],
  [`${own}.firmware.isGreaterThan(semver("v1", true)) && isSemver("v1.0.0", true)`, true],
  [`${own}.firmware.major() == 1 && ${own}.firmware.minor() == 10`, true],
  ['isSemver("1.0")', false],
  [`${memory}.compareTo(quantity("40960Mi")) == 0`, true],
  [`${memory}.sub(quantity("30Gi")).isLessThan(quantity("16Gi"))`, true],
  ['"rack.example.com" in device.attributes', true],
  ['"nowhere.example.com" in device.attributes', false],
  ['"a" in device.attributes["nowhere.example.com"]', false],
  [`has(${own}.model) && !has(device.attributes["nowhere.example.com"].model)`, true],
  [`${own}.cores in [4, 8]`, true],
  [`${own}.?colour.orValue("red") == "red"`, true],
  [`${own}.model.lowerAscii().split("-").size() == 2`, true],
  [`${own}.model.matches("^A[0-9]+")`, true],
  ['["a"].exists(x, x.matches("[^a]"))', false],
  [`cel.bind(gpu, ${own}, gpu.ready && gpu.cores == 8)`, true],
  ['device.attributes.exists_one(name, name == "rack.example.com")', true],
  ['device.allowMultipleAllocations', false],
  [`${own}.colour == "red"`, 'no such key: colour'],
  ['device.attributes["nowhere.example.com"].a == 1', 'no such key: a'],
  [`${own}.model`, 'the result must be a bool, not string'],
  ['device.colour', "compilation failed: ERROR: <input>:1:7: undefined field 'colour'"],
  ['1', 'must evaluate to bool or the unknown type, not int'],
  [
    'device.driver = 1',
    "compilation failed: ERROR: <input>:1:15: Syntax error: token recognition error at: '= '",
  ],
];

describe('a device selector', () => {
  for (const [expression, wanted] of rows) {
    it(`${expression} is ${wanted}`, () => assert.equal(outcome(expression), wanted));
  }

  it('is refused when it repeats too much, or grows without end', () => {
    const ten = '[1, 2, 3, 4, 5, 6, 7, 8, 9, 10]';
    const nested = `${`${ten}.all(x, `.repeat(7)}true${')'.repeat(7)}`;
    let doubled = 'x.size() > 0';
    for (let i = 0; i < 30; i++) doubled = `cel.bind(x, x + x, ${doubled})`;
    for (const expression of [nested, `cel.bind(x, "ab", ${doubled})`]) {
      assert.equal(outcome(expression), 'too complex, exceeds cost limit');
    }
  });

  it('matches patterns in time that grows with the text only', () => {
    const long = { name: 'a', attributes: { model: { string: `${'a'.repeat(60)}!` } } };
    assert.equal(outcome(`${own}.model.matches("^(a+)+$")`, long), false);
  });
});
