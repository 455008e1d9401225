// The icons and the mark.

const PATHS = {
  inbox: 'M2.5 9.5 4 3.5h8l1.5 6M2.5 9.5v3h11v-3M2.5 9.5H6l.8 1.5h2.4L10 9.5h3.5',
  check: 'm3.5 8.5 3 3 6-7',
  done: 'M8 14A6 6 0 1 0 8 2a6 6 0 0 0 0 12ZM5.5 8.2l1.8 1.8 3.2-3.8',
  send: 'M13.5 2.5 7 9M13.5 2.5 9.5 13.5 7 9 2.5 6.5z',
  copy: 'M5.5 5.5V3h7.5v7.5h-2.5M3 5.5h7.5V13H3z',
  plus: 'M8 3.5v9M3.5 8h9',
  list: 'M5.5 4h8M5.5 8h8M5.5 12h8M2.5 4h.01M2.5 8h.01M2.5 12h.01',
  alert: 'M8 2.5 14 13H2zM8 6.5v3M8 11.3v.01',
  job: 'M8 10.2a2.2 2.2 0 1 0 0-4.4 2.2 2.2 0 0 0 0 4.4ZM8 2v2M8 12v2M2 8h2M12 8h2M3.8 3.8l1.4 1.4M10.8 10.8l1.4 1.4M12.2 3.8l-1.4 1.4M5.2 10.8l-1.4 1.4',
  out: 'M6 3H3v10h10v-3M9 3h4v4M13 3 7.5 8.5',
  flow: 'M2.5 5.5h4v5h-4zM9.5 2.5h4v4h-4zM9.5 9.5h4v4h-4zM6.5 7h1.5V4.5h1.5M8 7v4.5h1.5',
  fork: 'M8 2.5v4M8 6.5 3.5 10v3.5M8 6.5l4.5 3.5v3.5',
  split: 'M8 2.5v3M3.5 9.5v-3a1 1 0 0 1 1-1h7a1 1 0 0 1 1 1v3a1 1 0 0 1-1 1h-7a1 1 0 0 1-1-1zM8 10.5v3',
  table: 'M2.5 3.5h11v9h-11zM2.5 6.5h11M6.5 3.5v9',
  bin: 'M3 4.5h10M6.5 4.5v-2h3v2M4.5 4.5l.5 9h6l.5-9',
  people:
    'M6 7.5a2.3 2.3 0 1 0 0-4.6 2.3 2.3 0 0 0 0 4.6ZM2 13c0-2.2 1.8-3.6 4-3.6s4 1.4 4 3.6M10.5 3.2a2.3 2.3 0 0 1 0 4.2M12 9.8c1.2.5 2 1.6 2 3.2',
  node: 'M2.5 3h11v4h-11zM2.5 9h11v4h-11zM5 5h.01M5 11h.01',
  search: 'M7 11.5a4.5 4.5 0 1 0 0-9 4.5 4.5 0 0 0 0 9ZM10.3 10.3l3.2 3.2',
  star: 'm8 2.5 1.7 3.5 3.8.5-2.8 2.6.7 3.8L8 11.1l-3.4 1.8.7-3.8L2.5 6.5 6.3 6z',
  clock: 'M8 14A6 6 0 1 0 8 2a6 6 0 0 0 0 12ZM8 5v3.2l2 1.3',
  back: 'M6 3.5 2.5 7 6 10.5M2.5 7H10a3.5 3.5 0 0 1 0 6.5H7',
  more: 'M3.5 8h.01M8 8h.01M12.5 8h.01',
  x: 'm4 4 8 8M12 4l-8 8',
  left: 'M10 3.5 5.5 8l4.5 4.5',
  right: 'M6 3.5 10.5 8 6 12.5',
  down: 'M3.5 6 8 10.5 12.5 6',
  up: 'M3.5 10 8 5.5l4.5 4.5',
  again: 'M13 8a5 5 0 1 1-1.5-3.6M13 2.5v2.7h-2.7',
  play: 'M5 3.5v9l7-4.5z',
  file: 'M4 2.5h5.5L12.5 5.5v8H4zM9.5 2.5v3h3',
  filter: 'M2.5 4h11M4.5 8h7M6.5 12h3',
  user: 'M8 8a2.7 2.7 0 1 0 0-5.4A2.7 2.7 0 0 0 8 8ZM3 13.5c0-2.5 2.2-4 5-4s5 1.5 5 4',
  info: 'M8 14A6 6 0 1 0 8 2a6 6 0 0 0 0 12ZM8 7.5v3.3M8 5.2v.01',
  eye: 'M1.5 8S4 3.5 8 3.5 14.5 8 14.5 8 12 12.5 8 12.5 1.5 8 1.5 8ZM8 9.8a1.8 1.8 0 1 0 0-3.6 1.8 1.8 0 0 0 0 3.6Z',
  drop: 'M8 2.5v7.5M4.5 6.5 8 10l3.5-3.5M2.5 13h11',
  pause: 'M5.5 3.5v9M10.5 3.5v9',
  dash: 'M4 8h8',
  chart: 'M3 13V8M8 13V3M13 13V6',
  key: 'M10.5 8.5a3 3 0 1 0-3-3c0 .4.1.8.2 1.1L2.5 11.8v1.7h2v-1.5H6v-1.5h1.3l2.1-2.2c.3.1.7.2 1.1.2Z',
  pen: 'M3 13l.6-2.9 7.3-7.3 2.3 2.3-7.3 7.3zM9.5 4.2l2.3 2.3',
  menu: 'M2.5 4h11M2.5 8h11M2.5 12h11',
};

export type IconName = keyof typeof PATHS;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg class="i" viewBox="0 0 16 16" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}

/** The mark is a quorum: five voices, four given. */
export function Logo() {
  return (
    <svg viewBox="0 0 24 24" aria-hidden="true">
      {[0, 1, 2, 3, 4].map(n => (
        <path
          d="M12 3.2a8.8 8.8 0 0 1 7.07 3.56"
          transform={`rotate(${n * 72 - 18} 12 12)`}
          fill="none"
          stroke={n === 3 ? 'var(--ink-4)' : 'var(--ink-1)'}
          stroke-width="3.4"
        />
      ))}
      <circle cx="12" cy="12" r="2.6" fill="var(--azurite)" />
    </svg>
  );
}
