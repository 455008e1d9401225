// Draws the pages of a PDF on a canvas. Its scripts, links and forms are never run, because anybody may have made it.

import type { PDFDocumentProxy, PDFWorker } from 'pdfjs-dist';
import libraryAddress from 'pdfjs-dist/legacy/build/pdf.min.mjs?address';
import workerAddress from 'pdfjs-dist/legacy/build/pdf.worker.min.mjs?address';
import { outer } from '../api/base';

/** Phones refuse a larger canvas. */
const CANVAS_PIXELS_MAX = 16_000_000;

const beside = (name: string) => new URL(name, import.meta.url).href;
let worker: PDFWorker | undefined;

/** Chinese invoices seldom contain their fonts, and need these tables of characters. Others are not packed. */
class CharacterMaps {
  async fetch({ filename }: { filename: string }): Promise<Uint8Array> {
    const [, before, after] = /^(.*)GB(.*)\.bcmap$/.exec(filename)!;
    return (await import(`../../node_modules/pdfjs-dist/cmaps/${before}GB${after}.bcmap`)).default.slice();
  }
}

/** The caller ends it with `loadingTask.destroy`. */
export async function openPdf(address: string) {
  const loading: Promise<typeof import('pdfjs-dist')> = import(beside(libraryAddress));
  const [library, answer] = await Promise.all([loading, fetch(outer(address))]);
  library.GlobalWorkerOptions.workerSrc = beside(workerAddress);
  return library.getDocument({
    data: await answer.arrayBuffer(),
    worker: (worker ??= new library.PDFWorker()),
    BinaryDataFactory: CharacterMaps,
    // The content policy forbids WebAssembly, so the decoders in this folder are plain scripts.
    useWasm: false,
    wasmUrl: beside('.'),
  }).promise;
}

/** Draws a page so many CSS pixels wide, on a canvas of its own. */
export async function drawPage(pdf: PDFDocumentProxy, number: number, width: number) {
  const page = await pdf.getPage(number);
  const size = page.getViewport({ scale: 1 });
  const most = Math.sqrt(CANVAS_PIXELS_MAX / (size.width * size.height));
  const viewport = page.getViewport({ scale: Math.min((width * devicePixelRatio) / size.width, most) });
  const canvas = Object.assign(document.createElement('canvas'), { width: viewport.width, height: viewport.height });
  await page.render({ canvas, viewport }).promise;
  return canvas;
}
