// See `addresses` in build.js.
declare module '*?address' {
  const address: string;
  export default address;
}
