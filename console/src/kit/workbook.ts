// Saves tables of texts as an Excel workbook. Every column has the format "text", so that `007` keeps its
// zeros, also in rows that somebody adds, and nothing becomes a formula.

import { strToU8, zipSync } from 'fflate';
import { download } from './download';

export interface Sheet {
  name: string;
  /** The head of each column, and its width in letters. */
  columns: [string, number][];
  rows: string[][];
}

const SCHEMAS = 'http://schemas.openxmlformats.org';
const MAIN = `xmlns="${SCHEMAS}/spreadsheetml/2006/main"`;
const RELATIONS = `${SCHEMAS}/officeDocument/2006/relationships`;
const TYPE = 'application/vnd.openxmlformats-officedocument.spreadsheetml';
/** The style 1 is text, and 2 is bold text. */
const STYLES = `<styleSheet ${MAIN}><fonts><font><sz val="11"/></font><font><b/><sz val="11"/></font></fonts>
<fills><fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/></fill></fills>
<borders><border/></borders><cellStyleXfs><xf/></cellStyleXfs><cellXfs><xf/><xf numFmtId="49" applyNumberFormat="1"/>
<xf numFmtId="49" fontId="1" applyNumberFormat="1" applyFont="1"/></cellXfs>
<cellStyles><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles></styleSheet>`;

const codeOf = (letter: string) => letter.charCodeAt(0).toString(16).padStart(4, '0');

/** Excel reads `_x0007_` as a character, which is also how it writes those that XML forbids. */
const escaped = (text: string) =>
  text
    .replace(/_(?=x[\da-f]{4}_)|[\p{Cc}\ufffe\uffff]/giu, it => `_x${codeOf(it)}_`)
    .replace(/[&<>"]/g, it => `&#x${codeOf(it)};`);

function xmlOf({ columns, rows }: Sheet) {
  const column = ([, width]: [string, number], at: number) =>
    `<col min="${at + 1}" max="${at + 1}" width="${width}" customWidth="1" style="1"/>`;
  const row = (texts: string[], line: number) => {
    const cell = (text: string, at: number) =>
      `<c r="${String.fromCharCode(65 + at)}${line + 1}" s="${line ? 1 : 2}" t="inlineStr">` +
      `<is><t xml:space="preserve">${escaped(text)}</t></is></c>`;
    return `<row r="${line + 1}">${texts.map(cell).join('')}</row>`;
  };
  const data = [columns.map(it => it[0]), ...rows].map(row).join('');
  return `<worksheet ${MAIN}><cols>${columns.map(column).join('')}</cols><sheetData>${data}</sheetData></worksheet>`;
}

function relations(targets: string[][]) {
  const one = ([kind, to]: string[], at: number) =>
    `<Relationship Id="rId${at + 1}" Type="${RELATIONS}/${kind}" Target="${to}"/>`;
  return `<Relationships xmlns="${SCHEMAS}/package/2006/relationships">${targets.map(one).join('')}</Relationships>`;
}

/** A sheet has at most 26 columns. */
export function saveWorkbook(name: string, sheets: Sheet[]) {
  const parts = [...sheets.map((_, at) => ['worksheet', `worksheets/sheet${at + 1}.xml`]), ['styles', 'styles.xml']];
  const types = [...parts, ['sheet.main', 'workbook.xml']].map(
    ([kind, file]) => `<Override PartName="/xl/${file}" ContentType="${TYPE}.${kind}+xml"/>`,
  );
  const tabs = sheets.map((it, at) => `<sheet name="${escaped(it.name)}" sheetId="${at + 1}" r:id="rId${at + 1}"/>`);
  const files = {
    '[Content_Types].xml': `<Types xmlns="${SCHEMAS}/package/2006/content-types">
<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>
<Default Extension="xml" ContentType="application/xml"/>${types.join('')}</Types>`,
    '_rels/.rels': relations([['officeDocument', 'xl/workbook.xml']]),
    'xl/_rels/workbook.xml.rels': relations(parts),
    'xl/workbook.xml': `<workbook ${MAIN} xmlns:r="${RELATIONS}"><sheets>${tabs.join('')}</sheets></workbook>`,
    'xl/styles.xml': STYLES,
    ...Object.fromEntries(sheets.map((it, at) => [`xl/${parts[at][1]}`, xmlOf(it)])),
  };
  const head = '<?xml version="1.0" encoding="UTF-8" standalone="yes"?>\n';
  const packed = zipSync(Object.fromEntries(Object.entries(files).map(([path, xml]) => [path, strToU8(head + xml)])));
  download(`${name}.xlsx`, packed as BlobPart, `${TYPE}.sheet`);
}
