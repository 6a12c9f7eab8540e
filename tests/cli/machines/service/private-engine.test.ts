// The configuration that `skein install` writes for its private containerd.

import assert from 'node:assert/strict';
import { privateEngineConfiguration } from '../../../../cli/machines/service/private-engine.ts';

describe('the private containerd', () => {
  it('gets the setting for CNI plugins that its release knows', () => {
    const keys = [undefined, '1.7.24', '2.0.5', '2.1.9', '2.10.0'].map(
      (version) => /^bin_\w+/m.exec(privateEngineConfiguration(version, '/cni', true))?.[0],
    );
    assert.deepEqual(keys, ['bin_dir', 'bin_dir', 'bin_dir', 'bin_dirs', 'bin_dirs']);
  });
});
