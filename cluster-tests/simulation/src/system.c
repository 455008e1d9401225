// Stands between one seed and the system. Loaded before the C library.
#define _GNU_SOURCE
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

// Random bytes follow from the seed. Each thread has its own series, so the threads of RocksDB
// can't take numbers away from the one that runs the cluster.
ssize_t getrandom(void *buffer, size_t length, unsigned flags) {
    static __thread uint64_t state;
    if (!state) state = strtoull(getenv("SIMULATION_SEED"), NULL, 10) * 2 + 1;
    for (size_t at = 0; at < length; at++) {
        state *= 6364136223846793005u;
        ((unsigned char *)buffer)[at] = state >> 56;
    }
    return length;
}

// A sync waits for no disk. For a write-ahead log of RocksDB it writes the length that is now
// safe into a file beside it. A power loss cuts the log to that length.
int fsync(int file) {
    char link[32], path[4096];
    struct stat found;
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    ssize_t end = readlink(link, path, sizeof path - sizeof ".synced");
    if (end < 4 || memcmp(path + end - 4, ".log", 4) != 0) return 0;
    strcpy(path + end, ".synced");
    // Lengths only grow, so the new one covers the old one.
    FILE *note = fopen(path, access(path, F_OK) == 0 ? "r+" : "w");
    if (!note || fstat(file, &found) != 0) abort();
    fprintf(note, "%lld", (long long)found.st_size);
    return fclose(note);
}

int fdatasync(int file) {
    return fsync(file);
}
