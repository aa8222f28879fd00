/*
 * delay <link> <ms>: makes a TUN link that hands each packet back after that time, since many kernels lack
 * netem. It prints a line when the link exists. Packets keep their offloads, so one may have 64 KiB.
 */
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

struct packet {
  struct packet *next;
  long due_ms, length;
  char bytes[];
};

static long now_ms(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

int main(int argc, char **argv) {
  static char buffer[1 << 17];
  struct ifreq link = {.ifr_flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR};
  struct pollfd tun = {.fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK), .events = POLLIN};
  struct packet *first = NULL, *last = NULL;
  if (argc != 3) return 2;
  strncpy(link.ifr_name, argv[1], IFNAMSIZ - 1);
  if (tun.fd < 0 || ioctl(tun.fd, TUNSETIFF, &link) || ioctl(tun.fd, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4)) {
    perror("/dev/net/tun");
    return 1;
  }
  puts("ready");
  fflush(stdout);
  for (;;) {
    long length, now = now_ms();
    while ((length = read(tun.fd, buffer, sizeof buffer)) > 0) {
      struct packet *packet = malloc(sizeof *packet + length);
      *packet = (struct packet){NULL, now + atol(argv[2]), length};
      memcpy(packet->bytes, buffer, length);
      *(first ? &last->next : &first) = packet;
      last = packet;
    }
    while (first && first->due_ms <= now) {
      struct packet *packet = first;
      first = packet->next;
      if (write(tun.fd, packet->bytes, packet->length) < 0) perror("a packet is lost");
      free(packet);
    }
    poll(&tun, 1, first ? first->due_ms - now : -1);
  }
}
