/** In place of the library that repeats a rename on Windows. It needs Node as soon as it is loaded, and the page never calls it. */
export default {};
