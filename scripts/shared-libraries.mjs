// Finds the shared libraries that an executable needs, and that a minimal system lacks.

import { neededLibraries } from '../dist/cli/machines/executable/elf-imports.js';

/** glibc, libgcc and libstdc++: apt itself needs them, so every Debian has them. */
const MINIMAL_SYSTEM = /^(ld-linux-[\w-]+|lib(c|m|dl|pthread|rt|gcc_s|stdc\+\+))\.so\.\d+$/;

/** @param {Buffer} elf @returns {string[]} */
export const extraLibraries = (elf) =>
  neededLibraries(elf).filter((name) => !MINIMAL_SYSTEM.test(name));
