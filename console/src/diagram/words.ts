// Breaks the labels of a diagram between words. bpmn-js cuts a word that is wider than its box, and the boxes in a
// file were measured with the font of another tool.

interface Options {
  box?: { width?: number };
  align?: string;
  padding?: number;
  style?: object;
}

export interface TextRenderer {
  createText(text: string, options: Options): SVGElement;
  getDimensions(text: string, options: Options): { width: number };
}

/** A label beside its shape may be as wide as this, whatever its box says. */
const OUTER_WIDTH_PX = 90;
/** A longer word, such as an address, is cut after all. */
const WORD_WIDTH_PX_MAX = 160;
const segmenter = new Intl.Segmenter(undefined, { granularity: 'word' });

/** Each word with the spaces and signs behind it, and the opening signs before it. */
function wordsOf(line: string) {
  const words: string[] = [];
  for (const { segment, isWordLike } of segmenter.segment(line)) {
    const begins =
      (isWordLike || /^[\p{Ps}\p{Pi}\p{Sc}]/u.test(segment)) && !/[\p{Ps}\p{Pi}\p{Sc}]$/u.test(words.at(-1) ?? '');
    if (begins || !words.length) words.push(segment);
    else words[words.length - 1] += segment;
  }
  return words;
}

function wrapped(line: string, fits: (line: string) => boolean) {
  if (fits(line)) return [line];
  const lines = [''];
  for (const word of wordsOf(line)) {
    if (lines.at(-1) && !fits(lines.at(-1) + word)) lines.push(word);
    else lines[lines.length - 1] += word;
  }
  return lines.map(it => it.trimEnd());
}

export function keepWordsWhole(renderer: TextRenderer) {
  const createText = renderer.createText.bind(renderer);
  renderer.createText = (text, options) => {
    const { box, align, padding = 0, style } = options;
    if (!box?.width || !text) return createText(text, options);
    const widthOf = (line: string) => renderer.getDimensions(line, { box: { width: 1e6 }, style }).width;
    const room = align ? box.width - 2 * padding : Math.max(box.width, OUTER_WIDTH_PX);
    const lines = text.split(/\r?\n/).flatMap(line => wrapped(line, it => widthOf(it) <= room));
    const widest = Math.min(Math.max(...lines.map(widthOf)), Math.max(room, WORD_WIDTH_PX_MAX));
    const width = Math.max(box.width, Math.ceil(widest) + 2 * padding);
    const made = createText(lines.join('\n'), { ...options, box: { ...box, width } });
    if (width > box.width && !align?.startsWith('left'))
      for (const line of made.children) line.setAttribute('x', `${+line.getAttribute('x')! - (width - box.width) / 2}`);
    return made;
  };
}
