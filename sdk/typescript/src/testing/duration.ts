// Adds ISO 8601 durations as the node's clock does: a day has 24 hours, and months are those of UTC.

const DURATION =
  /^P(?=.)(?:(\d+)Y)?(?:(\d+)M)?(?:(\d+)W)?(?:(\d+)D)?(?:T(?=.)(?:([\d.]+)H)?(?:([\d.]+)M)?(?:([\d.]+)S)?)?$/i;

export function later(time: Date, duration: string): Date {
  const parts = DURATION.exec(duration)?.map(it => Number(it ?? 0));
  const [, years = 0, months = 0, weeks = 0, days = 0, hours = 0, minutes = 0, seconds = 0] = parts ?? [];
  const ms = Math.round(((((weeks * 7 + days) * 24 + hours) * 60 + minutes) * 60 + seconds) * 1000);
  if (!parts || Number.isNaN(ms)) throw new TypeError(`${duration} is no duration such as P2D or PT90M`);
  const moved = new Date(time);
  moved.setUTCMonth(time.getUTCMonth() + years * 12 + months);
  // A month without that day ends on its last.
  if (moved.getUTCDate() !== time.getUTCDate()) moved.setUTCDate(0);
  return new Date(moved.getTime() + ms);
}
