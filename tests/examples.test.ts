// Checks that the examples behave as a user who copies them would expect.

import { deepEqual, match, notDeepEqual } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';

type Labels = Readonly<Record<string, string>>;

interface Relabeling {
  readonly source_labels?: readonly string[];
  readonly separator?: string;
  readonly regex?: string;
  readonly replacement?: string;
  readonly target_label?: string;
  readonly action?: string;
}

interface Configuration {
  readonly scrape_configs: readonly {
    readonly job_name: string;
    readonly relabel_configs: readonly Relabeling[];
  }[];
}

/** Applies Prometheus' relabeling to a target's labels. Labels that begin with `__` are dropped at the end. */
function relabelled(rules: readonly Relabeling[], found: Labels): Labels {
  let labels = found;
  for (const rule of rules.filter(({ target_label: target }) => target !== undefined)) {
    const value = (rule.source_labels ?? [])
      .map((label) => labels[label] ?? '')
      .join(rule.separator ?? ';');
    const pattern = new RegExp(`^(?:${rule.regex ?? '(.*)'})$`);
    labels = { ...labels, [rule.target_label!]: value.replace(pattern, rule.replacement ?? '$1') };
  }
  return Object.fromEntries(Object.entries(labels).filter(([label]) => !label.startsWith('__')));
}

describe('the examples', () => {
  it('keep the series of two Services apart in Prometheus', () => {
    const text = readFileSync('examples/prometheus/prometheus.yaml', 'utf8');
    const { scrape_configs: jobs } = parse(text) as Configuration;
    const rules = jobs.find(({ job_name: name }) => name === 'services')!.relabel_configs;
    const labelsOf = (namespace: string, service: string): Labels =>
      relabelled(rules, {
        __meta_kubernetes_namespace: namespace,
        __meta_kubernetes_service_name: service,
      });
    const [one, other] = [labelsOf('shop', 'cart'), labelsOf('shop', 'till')];
    notDeepEqual(one, other);
    deepEqual(one, { namespace: 'shop', service: 'cart', instance: 'shop/cart' });
  });

  it('have a service that is started again however often it failed', () => {
    const service = readFileSync('examples/skein.service', 'utf8');
    const [unit = ''] = service.split('[Service]');
    match(unit, /^StartLimitIntervalSec=0$/m);
    match(service, /^Restart=always$/m);
  });
});
