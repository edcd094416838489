// For LD_PRELOAD: the lookup of gone.invalid never ends, and asks no name server.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <string.h>
#include <unistd.h>

int getaddrinfo(const char* host, const char* port, const struct addrinfo* hints, struct addrinfo** found) {
  const int looks_up = host && !(hints && (hints->ai_flags & AI_NUMERICHOST));
  while (looks_up && strcmp(host, "gone.invalid") == 0) pause();
  __typeof__(&getaddrinfo) real = dlsym(RTLD_NEXT, "getaddrinfo");
  return real(host, port, hints, found);
}
