// The icons that a process can have. The server knows the same names.

import { t } from '../words';

/** Each with its words, its tone and its lines. */
export const EMBLEMS: Record<string, [words: string, tone: string, path: string]> = {
  document: [t('Document', '文档'), 'az', 'M4 2.5h5.5l3 3v8H4zM9.5 2.5v3h3'],
  calendar: [t('Calendar', '日历'), 'az', 'M2.5 4h11v9.5h-11zM2.5 7h11M5.5 2.5v3M10.5 2.5v3'],
  clock: [t('Clock', '时钟'), 'az', 'M8 14A6 6 0 1 0 8 2a6 6 0 0 0 0 12ZM8 5v3.2l2 1.3'],
  pin: [
    t('Place', '地点'),
    'az',
    'M8 14s4.5-4 4.5-7.5a4.5 4.5 0 0 0-9 0C3.5 10 8 14 8 14ZM8 8a1.5 1.5 0 1 0 0-3 1.5 1.5 0 0 0 0 3Z',
  ],
  plane: [
    t('Plane', '飞机'),
    'az',
    'M7 3a1 1 0 0 1 2 0v3.5l5 3v1L9 9v3l1.5 1.5v.5L8 13.3l-2.5.7v-.5L7 12V9l-5 1.5v-1l5-3z',
  ],
  receipt: [t('Receipt', '票据'), 'ga', 'M3.5 2.5h9v11l-2.2-1.2L8 13.5l-2.3-1.2-2.2 1.2zM6 6h4M6 9h4'],
  money: [t('Money', '钞票'), 'ga', 'M1.5 4h13v8h-13zM8 9.8a1.8 1.8 0 1 0 0-3.6 1.8 1.8 0 0 0 0 3.6ZM4 8h.01M12 8h.01'],
  card: [t('Bank card', '银行卡'), 'ga', 'M2 3.5h12v9H2zM2 6.5h12M4.5 10H7'],
  cart: [t('Cart', '购物车'), 'ma', 'M1.5 2.5h2l1.7 8h7.3l1.5-6H4M6 13.3h.01M11.5 13.3h.01'],
  contract: [t('Contract', '合同'), 'ma', 'M3.5 2.5h9v11h-9zM6 5.5h4M6 8h4M6 11l1-.8 1 .8h2'],
  seal: [t('Seal', '印章'), 'ci', 'M3 13.5h10M3.5 11.5V9H7V6.3a2 2 0 1 1 2 0V9h3.5v2.5z'],
  person: [t('Person', '人员'), 'ma', 'M8 8a2.7 2.7 0 1 0 0-5.4A2.7 2.7 0 0 0 8 8ZM3 13.5c0-2.5 2.2-4 5-4s5 1.5 5 4'],
  exit: [t('Door', '离开'), 'ma', 'M7.5 2.5H3v11h4.5M6.5 8h7M11 5.5 13.5 8 11 10.5'],
  box: [t('Box', '物品'), 'ma', 'M8 2l5.5 3v6L8 14l-5.5-3V5zM2.5 5 8 8l5.5-3M8 8v6'],
};

export function Emblem({ name }: { name?: string | null }) {
  const [, tone, path] = name && Object.hasOwn(EMBLEMS, name) ? EMBLEMS[name] : EMBLEMS.document;
  return (
    <span class={`tag emblem ${tone}`}>
      <svg class="i" viewBox="0 0 16 16" aria-hidden="true">
        <path d={path} />
      </svg>
    </span>
  );
}
