# Draws the results of scripts/bench/compare.sh as an SVG bar chart, with one panel per workload.
# Each input line has these fields, separated by tabs: title, "higher" or "lower", system, median, lowest, highest.

BEGIN { FS = "\t" }

{
    if (!($1 in bars)) {
        title[panels++] = $1
        better[$1] = $2
    }
    n = bars[$1]++
    name[$1, n] = $3; median[$1, n] = $4; lowest[$1, n] = $5; highest[$1, n] = $6
    if ($6 > scale[$1]) scale[$1] = $6
}

function short(x) {
    if (x >= 1e6) return sprintf("%.3g M", x / 1e6)
    return x >= 1e3 ? sprintf("%.3g k", x / 1e3) : sprintf("%.3g", x)
}

# Adds a panel to `body`, and returns its height.
function panel(t, x, y,    n, top, left, unit, middle) {
    body = body sprintf("<text x=\"%d\" y=\"%d\" font-weight=\"bold\">%s</text>\n", x, y + 14, t)
    body = body sprintf("<text x=\"%d\" y=\"%d\" fill=\"#59636e\" font-size=\"11\">%s is better</text>\n", x, y + 29, better[t])
    left = x + 130; unit = 250 / scale[t]
    for (n = 0; n < bars[t]; n++) {
        top = y + 38 + 20 * n; middle = top + 7
        body = body sprintf("<text x=\"%d\" y=\"%d\" text-anchor=\"end\">%s</text>", left - 6, top + 12, name[t, n])
        body = body sprintf("<rect x=\"%d\" y=\"%d\" width=\"%.1f\" height=\"14\" fill=\"%s\"/>", left, top,
            median[t, n] * unit, name[t, n] ~ /^SyncNet/ ? "#4c8fe0" : "#b6bec8")
        body = body sprintf("<path d=\"M%.1f %dH%.1f\" stroke=\"#1f2328\"/>", left + lowest[t, n] * unit, middle,
            left + highest[t, n] * unit)
        body = body sprintf("<text x=\"%.1f\" y=\"%d\">%s</text>\n", left + highest[t, n] * unit + 6, top + 12, short(median[t, n]))
    }
    return 54 + 20 * bars[t]
}

END {
    y = 12
    for (p = 0; p < panels; p += 2) {
        height = panel(title[p], 16, y)
        if (p + 1 < panels && (other = panel(title[p + 1], 480, y)) > height) height = other
        y += height
    }
    printf "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 940 %d\" font-family=\"sans-serif\" font-size=\"13\">\n", y
    printf "<rect width=\"940\" height=\"%d\" fill=\"#fff\"/>\n<g fill=\"#1f2328\">\n%s</g>\n</svg>\n", y, body
}
