/** The current chapter, if one is open: a question, and plays that answer it. */
import { chapters, readLink, type Answer, type Chapter, type ChapterPart } from "@synod/stage/internal";
import { computed, signal } from "@preact/signals";
import { isPlaying, pace, storyPace } from "./clock.ts";
import { open } from "./actions.ts";
import { place, unit } from "./state.ts";

export interface OpenChapter {
  readonly chapter: Chapter;
  readonly part: ChapterPart;
}

export const opened = computed<OpenChapter | undefined>(() => {
  const chapter = chapters.find(({ name }) => name === place.value?.name);
  const part = chapter?.parts.find(({ name }) => name === place.value?.part);
  return chapter && part && { chapter, part };
});

/** The answers of the reader, by the link of the chapter's part. */
export const answers = signal<ReadonlyMap<string, Answer>>(new Map());

/** The question at the current step, if there is one, with the reader's answer. */
export const asked = computed(() => {
  const { chapter, part } = opened.value ?? {};
  if (chapter === undefined || part?.ask === undefined || unit.value !== part.ask.at) return undefined;
  const name = `${chapter.name}/${part.name}`;
  return { ask: part.ask, name, answer: answers.value.get(name) };
});

export function openChapter(name: string, part?: string): void {
  open(readLink(["chapter", name, ...(part === undefined ? [] : [part])].join("/")));
}

/**
 * Without a link, the chapter of this page plays by itself, slowly enough to read the sentences. The page without a
 * chapter begins with the first one. Some web servers leave out the ending of a file's name.
 */
export function beginPage(): void {
  const [, page] = /([^/]*?)(?:\.html)?$/.exec(location.pathname) ?? [];
  openChapter((chapters.find(({ name }) => name === page) ?? chapters[0])?.name ?? "");
  pace.value = storyPace;
  isPlaying.value = true;
}
