// Checks that the program accepts every command line in the documentation.

import assert from 'node:assert/strict';
import { commandLines, commandOf, userDocuments } from '../documented.ts';

describe('the commands in the documents', () => {
  for (const path of userDocuments) {
    it(`exist with their flags: ${path}`, () => {
      const lines = commandLines(path).filter(({ words: [program] }) => program === 'skein');
      for (const line of lines) assert.doesNotThrow(() => commandOf(line), line.at);
    });
  }

  it('are found', () => {
    assert.ok(commandLines('README.md').length >= 4);
  });
});
