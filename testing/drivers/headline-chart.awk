# Draws lines of TITLE|ETCD|GARBOARD as bars on a logarithmic scale, in SVG. Only for puts/s is more better.

BEGIN { middle = 600; doubling = 48; longest = 190; row = 26; top = 40 }

{ title[NR] = $1; factor[NR] = $1 ~ /puts\/s/ ? $3 / $2 : $2 / $3 }

function text(x, y, anchor, words) { printf "<text x=\"%d\" y=\"%d\" text-anchor=\"%s\">%s</text>\n", x, y, anchor, words }

END {
  height = top + NR * row + 10
  printf "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 860 %d\" font-family=\"sans-serif\" font-size=\"13\">\n", height
  print "<title>Garboard beside etcd</title>"
  print "<rect width=\"100%\" height=\"100%\" fill=\"white\"/>"
  text(middle - 10, 24, "end", "etcd is better")
  text(middle + 10, 24, "start", "Garboard is better")
  for (i = 1; i <= NR; i++) {
    y = top + (i - 1) * row
    wins = factor[i] >= 1
    times = wins ? factor[i] : 1 / factor[i]
    width = log(times) / log(2) * doubling
    if (width > longest) width = longest
    text(10, y + 14, "start", title[i])
    printf "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"18\" fill=\"%s\"/>\n", wins ? middle : middle - int(width), y, width, wins ? "#0072b2" : "#e69f00"
    text(wins ? middle + width + 6 : middle - width - 6, y + 14, wins ? "start" : "end", sprintf("%.1f ×", times))
  }
  printf "<path d=\"M%d 10V%d\" stroke=\"black\"/>\n</svg>\n", middle, height - 10
}
