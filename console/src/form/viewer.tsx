// Shows attachments. A stored file is only ever an `img` or pixels on a canvas, and the server gives it no type. So a
// browser takes it neither for SVG nor for HTML, whatever its name says.

import type { PDFDocumentProxy } from 'pdfjs-dist';
import type { RefObject } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { closeDialog, Dialog } from '../kit/dialog';
import { Icon } from '../kit/icons';
import { Empty, IconButton, Waiting } from '../kit/parts';
import { t } from '../words';
import { drawPage, openPdf } from './pdf';

export interface Viewable {
  name: string;
  address: string;
}

const THUMBNAIL_WIDTH = 56;
const PAGES_MAX = 500;
const ZOOMS = [1, 1.5, 2, 3];

export const canView = (name: string) => isPicture(name) || /\.pdf$/i.test(name);
export const isPicture = (name: string) => /\.(jpe?g|png|gif|webp|avif|bmp)$/i.test(name);
const isPdf = (it: Viewable) => /\.pdf$/i.test(it.name);

/** True while the element is on the screen. */
function useInView(element: RefObject<Element | null>) {
  const [isIn, setIn] = useState(false);
  useEffect(() => {
    const watcher = new IntersectionObserver(all => setIn(all.at(-1)!.isIntersecting));
    watcher.observe(element.current!);
    return () => watcher.disconnect();
  }, []);
  return isIn;
}

async function firstPageOf(address: string) {
  const pdf = await openPdf(address);
  return drawPage(pdf, 1, THUMBNAIL_WIDTH).finally(() => pdf.loadingTask.destroy());
}

/** A file that is not what its name says keeps the plain icon. */
export function Thumbnail({ of }: { of: Viewable }) {
  const frame = useRef<HTMLSpanElement>(null);
  const isIn = useInView(frame);
  const isAsked = useRef(false);
  const [source, setSource] = useState(isPdf(of) ? undefined : of.address);
  useEffect(() => {
    if (!isIn || !isPdf(of) || isAsked.current) return;
    isAsked.current = true;
    firstPageOf(of.address).then(
      canvas => setSource(canvas.toDataURL()),
      () => {},
    );
  }, [isIn]);
  return (
    <span class="thumbnail" ref={frame}>
      {source ? <img src={source} alt="" loading="lazy" onError={() => setSource(undefined)} /> : <Icon name="file" />}
    </span>
  );
}

const Unreadable = () => (
  <Empty title={t('This file can’t be shown', '无法预览这个文件')}>
    {t(
      'It may be damaged or need a password. You can still download it.',
      '文件可能已损坏或需要密码，可以下载后查看。',
    )}
  </Empty>
);

/** Only the pages on the screen hold a canvas. */
function Page({ pdf, number, zoom }: { pdf: PDFDocumentProxy; number: number; zoom: number }) {
  const frame = useRef<HTMLDivElement>(null);
  const isIn = useInView(frame);
  const [hasFailed, setFailed] = useState(false);
  useEffect(() => {
    const element = frame.current!;
    let isOver = false;
    const show = (canvas: HTMLCanvasElement) => {
      if (isOver) return;
      element.style.aspectRatio = `${canvas.width} / ${canvas.height}`;
      element.replaceChildren(canvas);
    };
    if (isIn) drawPage(pdf, number, element.clientWidth).then(show, () => setFailed(!isOver));
    else element.replaceChildren();
    return () => void (isOver = true);
  }, [isIn, zoom]);
  const label = t(`Page ${number} of ${pdf.numPages}`, `第${number}页，共${pdf.numPages}页`);
  return (
    <>
      <div class="leaf" ref={frame} role="img" aria-label={label} hidden={hasFailed} />
      {hasFailed && <Unreadable />}
      <p class="q">{label}</p>
    </>
  );
}

function Pdf({ address, zoom }: { address: string; zoom: number }) {
  const [pdf, setPdf] = useState<PDFDocumentProxy | null>();
  useEffect(() => {
    const opening = openPdf(address).catch(() => null);
    opening.then(setPdf);
    return () => void opening.then(it => it?.loadingTask.destroy());
  }, []);
  if (!pdf) return pdf === null ? <Unreadable /> : <Waiting of={{}} />;
  return (
    <>
      {Array.from({ length: Math.min(pdf.numPages, PAGES_MAX) }, (_, at) => (
        <Page pdf={pdf} number={at + 1} zoom={zoom} />
      ))}
      {pdf.numPages > PAGES_MAX && <p>{t('Download it for the other pages.', '其余页面请下载后查看。')}</p>}
    </>
  );
}

function Picture({ name, address }: Viewable) {
  const [hasFailed, setFailed] = useState(false);
  return hasFailed ? <Unreadable /> : <img src={address} alt={name} onError={() => setFailed(true)} />;
}

export function Viewer({ files, first }: { files: Viewable[]; first: number }) {
  const [at, setAt] = useState(first);
  const [step, setStep] = useState(0);
  const [file, zoom] = [files[at], ZOOMS[step]];
  const turn = (by: number) => {
    setAt((at + by + files.length) % files.length);
    setStep(0);
  };
  const onKeyDown = ({ key }: KeyboardEvent) => {
    if (!step && (key === 'ArrowLeft' || key === 'ArrowRight')) turn(key === 'ArrowLeft' ? -1 : 1);
  };
  return (
    <Dialog title={file.name} class="viewer">
      <header class="top ruled" onKeyDown={onKeyDown}>
        <IconButton icon="x" label={t('Close', '关闭')} onClick={closeDialog} />
        <span class="strong cut grow">{file.name}</span>
        <a class="btn" href={file.address} target="_blank" rel="noreferrer">
          <Icon name="drop" />
          {t('Download', '下载')}
        </a>
      </header>
      <div class="scroll grow" tabIndex={0} role="region" aria-label={file.name} onKeyDown={onKeyDown}>
        <div key={file.address} class={step ? 'zoomed' : ''} style={{ width: `${zoom * 100}%` }}>
          {isPdf(file) ? <Pdf address={file.address} zoom={zoom} /> : <Picture {...file} />}
        </div>
      </div>
      <footer onKeyDown={onKeyDown}>
        <IconButton icon="dash" label={t('Zoom out', '缩小')} disabled={!step} onClick={() => setStep(step - 1)} />
        <IconButton
          icon="plus"
          label={t('Zoom in', '放大')}
          disabled={!ZOOMS[step + 1]}
          onClick={() => setStep(step + 1)}
        />
        <span class="grow" />
        {files.length > 1 && (
          <>
            <IconButton icon="left" label={t('Previous file', '上一个文件')} onClick={() => turn(-1)} />
            {at + 1} / {files.length}
            <IconButton icon="right" label={t('Next file', '下一个文件')} onClick={() => turn(1)} />
          </>
        )}
      </footer>
    </Dialog>
  );
}
