// YAML in CodeMirror: read-only, editable, or as a diff.

import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { yamlLanguage } from '@codemirror/lang-yaml';
import { syntaxTree } from '@codemirror/language';
import { unifiedMergeView } from '@codemirror/merge';
import { EditorState, type Extension, type Range } from '@codemirror/state';
import {
  Decoration,
  EditorView,
  highlightSpecialChars,
  keymap,
  lineNumbers,
  type DecorationSet,
} from '@codemirror/view';
import type { VNode } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { findConflict } from '../../application/merge-lines.ts';

const CONFLICT = Decoration.line({ class: 'yaml-conflict' });
const CONSTANT = /^(?:-?\d+(?:\.\d+)?|true|false|null)$/;

/** Marks keys, text, constants and comments. YAML's grammar does not tell numbers from text, so this does. */
function highlight({ state, viewport }: EditorView): DecorationSet {
  const marks: Range<Decoration>[] = [];
  syntaxTree(state).iterate({
    ...viewport,
    enter: ({ name, from, to }) => {
      if (!/^(Key|Comment|Literal|QuotedLiteral|BlockLiteral)$/.test(name)) return true;
      const isConstant = name === 'Literal' && CONSTANT.test(state.sliceDoc(from, to));
      const kind = name.endsWith('Literal') ? 'text' : name.toLowerCase();
      const mark = Decoration.mark({ class: isConstant ? 'yaml-constant' : `yaml-${kind}` });
      if (from < to) marks.push(mark.range(from, to));
      return false;
    },
  });
  for (let at = viewport.from; at < viewport.to; at = state.doc.lineAt(at).to + 1) {
    const { from, text } = state.doc.lineAt(at);
    if (findConflict(text) !== undefined) marks.push(CONFLICT.range(from));
  }
  return Decoration.set(marks, true);
}

const wash = (colour: string, percent: number): string =>
  `color-mix(in srgb, var(--${colour}) ${percent}%, transparent)`;

const THEME = EditorView.theme({
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { font: 'inherit' },
  '.cm-content': { padding: '12px 0', caretColor: 'var(--ink)' },
  '.cm-line': { padding: '0 12px' },
  '.cm-gutters': { background: 'none', border: '0', color: 'var(--soft)' },
  '.cm-lineNumbers .cm-gutterElement': { padding: '0 4px 0 12px' },
  '.yaml-key': { color: 'var(--link)' },
  '.yaml-constant': { color: 'var(--attention)' },
  '.yaml-comment': { color: 'var(--soft)', fontStyle: 'italic' },
  '&.cm-merge-b .cm-changedLine': { background: 'var(--well-wash)' },
  '&.cm-merge-b .cm-changedText': { background: wash('well', 14), fontWeight: '700' },
  '.cm-deletedChunk': { padding: '0 12px', background: 'var(--fault-wash)' },
  '&.cm-editor .cm-deletedChunk .cm-deletedText': { background: wash('fault', 14) },
  '.cm-changeGutter': { width: '14px' },
  '&.cm-editor .cm-changeGutter .cm-gutterElement': { background: 'none', color: 'var(--ink)' },
  '.cm-changedLineGutter::before': { content: '"+"' },
  '.cm-deletedLineGutter::before': { content: '"−"' },
  '&.cm-editor .cm-collapsedLines::before, &.cm-editor .cm-collapsedLines::after': {
    content: 'none',
  },
  '.yaml-conflict': { background: 'var(--attention-wash)', fontWeight: '700' },
  '&.cm-editor .cm-collapsedLines': { background: 'var(--code)', color: 'var(--soft)' },
});

interface Props {
  readonly text: string;
  readonly label: string;
  /** Makes the text editable. */
  readonly onChange?: (text: string) => void;
  /** Shows the text as a diff against this one. */
  readonly original?: string;
  /** Selects this line whenever another object is given. */
  readonly reveal?: { readonly line?: number | undefined } | undefined;
}

function extensionsOf({ label, onChange, original }: Props): Extension {
  return [
    THEME,
    lineNumbers(),
    highlightSpecialChars(),
    EditorView.lineWrapping,
    EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
    yamlLanguage,
    EditorView.decorations.of(highlight),
    onChange === undefined
      ? [EditorState.readOnly.of(true), EditorView.editable.of(false)]
      : [
          history(),
          keymap.of([...defaultKeymap, ...historyKeymap]),
          EditorView.updateListener.of(({ docChanged, state }) => {
            if (docChanged) onChange(state.doc.toString());
          }),
        ],
    original === undefined
      ? []
      : unifiedMergeView({ original, mergeControls: false, collapseUnchanged: { margin: 3 } }),
  ];
}

/** Only `text` and `reveal` may change. Give the component another key to change the rest. */
export function Editor(props: Props): VNode {
  const { text, reveal, onChange } = props;
  const host = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView | undefined>(undefined);
  useEffect(() => {
    // In a shadow root CodeMirror uses a constructed style sheet, which the Content Security Policy allows.
    const root = host.current!.attachShadow({ mode: 'open' });
    const extensions = extensionsOf(props);
    view.current = new EditorView({ doc: text, extensions, root, parent: root });
    return () => view.current?.destroy();
  }, []);
  useEffect(() => {
    const { doc } = view.current!.state;
    // While the user types, the editor is ahead of `text`.
    if (doc.toString() === text || (onChange !== undefined && reveal === undefined)) return;
    view.current!.dispatch({ changes: { from: 0, to: doc.length, insert: text } });
  }, [onChange === undefined ? text : reveal]);
  useEffect(() => {
    if (reveal?.line === undefined) return;
    const { doc } = view.current!.state;
    const { from } = doc.line(Math.max(1, Math.min(reveal.line, doc.lines)));
    const effects = EditorView.scrollIntoView(from, { y: 'center' });
    view.current!.dispatch({ selection: { anchor: from }, effects });
    view.current!.focus();
  }, [reveal]);
  // Keys that are typed into the editor are not the page's shortcuts.
  const onKeyDown = (event: Event): void => onChange && event.stopPropagation();
  return <div ref={host} class="app-card app-editor" onKeyDown={onKeyDown} />;
}
