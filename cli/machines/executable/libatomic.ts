// Frees Linux's Node from libatomic, which a minimal Debian lacks.
//
// The executable cannot install that library: the loader needs it first, and an upgrade uploads only this one file. Node
// imports a single function from it, which V8 calls only for 8 bytes. The executable therefore gets its own:
//
//   bool __atomic_compare_exchange(size_t size, void *target, void *expected, void *desired, int, int)
//
// It is sequentially consistent, and traps for any other size.

import { defineImport, removeLibrary } from './elf-imports.ts';
import { appendCode, architectureOf } from './elf.ts';

/** The instructions for each architecture, in the order of their bytes. */
const COMPARE_EXCHANGE: Readonly<Record<string, readonly string[]>> = {
  x64: [
    'f30f1efa', // endbr64
    '4883ff08', // cmp rdi, 8
    '7512', // jne trap
    '488b02', // mov rax, [rdx]
    '488b09', // mov rcx, [rcx]
    'f0480fb10e', // lock cmpxchg [rsi], rcx
    '488902', // mov [rdx], rax
    '0f94c0', // sete al
    'c3', // ret
    '0f0b', // trap: ud2
  ],
  arm64: [
    '1f2000f1', // cmp x0, 8
    '81010054', // b.ne trap
    '440040f9', // ldr x4, [x2]
    '630040f9', // ldr x3, [x3]
    '25fc5fc8', // retry: ldaxr x5, [x1]
    'bf0004eb', // cmp x5, x4
    '61000054', // b.ne end
    '23fc06c8', // stlxr w6, x3, [x1]
    '86ffff35', // cbnz w6, retry
    'bf3b03d5', // end: dmb ish
    '450000f9', // str x5, [x2]
    'e0179f1a', // cset w0, eq
    'c0035fd6', // ret
    '000020d4', // trap: brk 0
  ],
};

export function withoutLibatomic(node: Buffer): Buffer {
  const patched = Buffer.from(node);
  const code = Buffer.from(COMPARE_EXCHANGE[architectureOf(node)!]!.join(''), 'hex');
  defineImport(patched, '__atomic_compare_exchange', appendCode(patched, code));
  removeLibrary(patched, 'libatomic.so.1');
  return patched;
}
